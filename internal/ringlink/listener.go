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

// FIX and OUCH are the protocols' names in the file names of the sockets (see Path).
const (
	FIX  = "fix"
	OUCH = "ouch"
)

// Path returns the path of a replica's Unix socket for a protocol. The parameter dir is the value
// of the setting gateway.rings.
func Path(dir string, replica int, protocol string) string {
	return filepath.Join(dir, fmt.Sprintf("replica-%d.%s.sock", replica, protocol))
}

// IsPath reports whether an address is the path of a Unix socket rather than HOST:PORT.
func IsPath(address string) bool {
	return strings.HasPrefix(address, "/") || strings.HasSuffix(address, ".sock")
}

// User is the Unix user id of a client's process. It serves as the client's net.Addr.
type User uint32

func (User) Network() string { return "ring" }

func (u User) String() string { return fmt.Sprint("uid", uint32(u)) }

// Socket is the replica's end of the Unix socket through which a client has connected.
type Socket struct {
	*net.UnixConn
	replica int
	user    User
	// The field slots is the semaphore that limits the unfinished handshakes of the client's user
	// (see acquireSlot).
	slots chan struct{}
}

// RemoteAddr returns the client's User.
func (s *Socket) RemoteAddr() net.Addr { return s.user }

// listener is a net.Listener whose connections have the type *Socket. Only one goroutine may call
// Accept.
type listener struct {
	*net.UnixListener
	path string
	// The field file identifies the socket file that this listener created, so that Close removes
	// no other file.
	file    fs.FileInfo
	replica int
	slots   map[User]chan struct{}
}

// Listen creates a replica's Unix socket, and its directory if needed. Every user with access to
// the directory may connect. The listener's connections have the type *Socket.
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
	l := &listener{path: path, replica: replica, slots: map[User]chan struct{}{}}
	err := withShortPath(path, func(short string) (err error) {
		l.UnixListener, err = net.ListenUnix("unix", &net.UnixAddr{Name: short, Net: "unix"})
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("listen at %s: %w", path, err)
	}
	l.SetUnlinkOnClose(false) // The path from withShortPath may be invalid by the time of Close.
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

// removeStale removes a socket file that a killed replica has left behind. It returns an error if a
// process still listens there.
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

// Listens reports whether a process listens at the path. It returns an error if the path cannot be
// examined, or names a file that is not a socket.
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
	if l.slots[user] == nil {
		l.slots[user] = make(chan struct{}, greetingsAtOnce)
	}
	return &Socket{UnixConn: socket, replica: l.replica, user: user, slots: l.slots[user]}, nil
}

// Close removes the socket file, and then stops listening. In the opposite order, it might remove a
// file that the replica's next process has just created.
func (l *listener) Close() error {
	if now, err := os.Lstat(l.path); err == nil && os.SameFile(now, l.file) {
		_ = os.Remove(l.path) // If the removal fails, the next Listen removes the file.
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

// maxSocketPath is the maximum length of a Unix socket's path on Linux, in bytes.
const maxSocketPath = 107

// withShortPath calls f with the path, or with a shorter alias under /proc/self/fd if the path is
// too long for a Unix socket. It unwraps a net.OpError from f, so that the error does not show the
// alias.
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
