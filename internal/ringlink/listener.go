package ringlink

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// The protocols, as the names of sockets have them.
const (
	FIX  = "fix"
	OUCH = "ouch"
)

// Path is the socket of a replica for a protocol, in the directory of the setting gateway.rings.
func Path(dir string, replica int, protocol string) string {
	return filepath.Join(dir, fmt.Sprintf("replica-%d.%s.sock", replica, protocol))
}

// IsPath tells whether an address is that of such a socket, and not HOST:PORT.
func IsPath(address string) bool {
	return strings.HasPrefix(address, "/") || strings.HasSuffix(address, ".sock")
}

// User is the address of a client: the id of the user whose process has connected.
type User uint32

// Network is that of a net.Addr.
func (User) Network() string { return "ring" }

func (u User) String() string { return fmt.Sprint("uid", uint32(u)) }

// Socket is the replica's end of a client's socket.
type Socket struct {
	*net.UnixConn
	replica int
	user    User
	turns   chan struct{} // of its user; see takeTurn
}

// RemoteAddr returns the client's User.
func (s *Socket) RemoteAddr() net.Addr { return s.user }

// listener accepts Sockets. One goroutine calls Accept.
type listener struct {
	*net.UnixListener
	path    string
	file    fs.FileInfo // which it has made there
	replica int
	turns   map[User]chan struct{}
}

// Listen makes a replica's socket, and its directory if there is none. All users may connect who
// may enter the directory. The listener's connections are of type *Socket.
func Listen(path string, replica int) (net.Listener, error) {
	if err := Check(); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	if err := removeStale(path); err != nil {
		return nil, err
	}
	l := &listener{path: path, replica: replica, turns: map[User]chan struct{}{}}
	err := withShortPath(path, func(short string) (err error) {
		l.UnixListener, err = net.ListenUnix("unix", &net.UnixAddr{Name: short, Net: "unix"})
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("listen at %s: %w", path, err)
	}
	l.SetUnlinkOnClose(false) // the short path is no longer valid
	refuseDescriptors(l.UnixListener)
	l.file, err = os.Lstat(path)
	if err == nil {
		err = os.Chmod(path, 0o666)
	}
	if err != nil {
		l.Close()
		return nil, err
	}
	return l, nil
}

// removeStale removes the socket that a killed replica has left.
func removeStale(path string) error {
	listens, err := Listens(path)
	if listens {
		return fmt.Errorf("another process listens at %s: give each cluster a directory of its own", path)
	}
	if err == nil {
		err = os.Remove(path)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// Listens tells whether a process listens at the path. The error says why none could.
func Listens(path string) (bool, error) {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, err
	case info.Mode().Type() != fs.ModeSocket:
		return false, fmt.Errorf("%s exists and is no socket: move it away, or choose another directory", path)
	}
	socket, err := dialSocket(context.Background(), path)
	if err == nil {
		socket.Close()
	}
	return !errors.Is(err, syscall.ECONNREFUSED), nil
}

func (l *listener) Accept() (net.Conn, error) {
	socket, err := l.AcceptUnix()
	if err != nil {
		return nil, err
	}
	user, err := peerUser(socket)
	if err != nil {
		socket.Close()
		return nil, err
	}
	if l.turns[user] == nil {
		l.turns[user] = make(chan struct{}, greetingsAtOnce)
	}
	return &Socket{UnixConn: socket, replica: l.replica, user: user, turns: l.turns[user]}, nil
}

// Close removes the file first. Later it might be that of the replica's next process.
func (l *listener) Close() error {
	if now, err := os.Lstat(l.path); err == nil && os.SameFile(now, l.file) {
		_ = os.Remove(l.path) // the next start removes it otherwise
	}
	return l.UnixListener.Close()
}

func dialSocket(ctx context.Context, path string) (socket *net.UnixConn, err error) {
	err = withShortPath(path, func(short string) (err error) {
		socket, err = new(net.Dialer).DialUnix(ctx, "unix", nil, &net.UnixAddr{Name: short, Net: "unix"})
		return err
	})
	return socket, err
}

// maxSocketPath is how long a path the system takes for a socket.
const maxSocketPath = 107

// withShortPath calls f with a path to the same file that the system takes for a socket. The error
// does not name that path.
func withShortPath(path string, f func(short string) error) error {
	if len(path) > maxSocketPath {
		dir, err := os.Open(filepath.Dir(path))
		if err != nil {
			return err
		}
		defer dir.Close()
		path = fmt.Sprintf("/proc/self/fd/%d/%s", dir.Fd(), filepath.Base(path))
	}
	err := f(path)
	if op, is := errors.AsType[*net.OpError](err); is {
		return op.Err
	}
	return err
}
