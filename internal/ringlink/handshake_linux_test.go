package ringlink

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"exchange/internal/testnet"

	"golang.org/x/sys/unix"
)

// listenOnce gives the first client to a function, whose result comes through the channel.
func listenOnce(t *testing.T, dir string, serve func(*Socket) error) (path string, result chan error) {
	t.Helper()
	path, result = Path(dir, 2, OUCH), make(chan error, 1)
	l, err := Listen(path, 2)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		conn, err := l.Accept()
		if err == nil {
			t.Cleanup(func() { conn.Close() })
			err = serve(conn.(*Socket))
		}
		result <- err
	}()
	return path, result
}

func shakeHands(s *Socket) error {
	_, err := s.Handshake(3)
	return err
}

// takeFile makes step 1 of the handshake.
func takeFile(t *testing.T, path string) (*net.UnixConn, *os.File) {
	t.Helper()
	socket, err := dialSocket(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { socket.Close() })
	rights := make([]byte, syscall.CmsgSpace(4))
	_, n, _, _, err := socket.ReadMsgUnix(make([]byte, greetingBytes), rights)
	if err != nil {
		t.Fatal(err)
	}
	return socket, receivedFile(rights[:n])
}

func TestAClientLearnsItsReplicaAndTheLeaderAlsoAtALongPath(t *testing.T) {
	path, result := listenOnce(t, filepath.Join(t.TempDir(), strings.Repeat("long", 40)), func(s *Socket) error {
		if s.RemoteAddr() != User(os.Geteuid()) {
			t.Errorf("the client is %v", s.RemoteAddr())
		}
		return shakeHands(s)
	})
	c, err := Dial(t.Context(), path)
	if err = errors.Join(err, <-result); err != nil {
		t.Fatal(err)
	}
	if c.Replica != 2 || c.Leader() != 3 {
		t.Errorf("replica %d, leader %d", c.Replica, c.Leader())
	}
}

func TestAClientCannotTakePagesAway(t *testing.T) {
	path, result := listenOnce(t, t.TempDir(), shakeHands)
	socket, file := takeFile(t, path)
	for _, size := range []int64{0, 1 << 30} {
		if err := file.Truncate(size); !errors.Is(err, syscall.EPERM) {
			t.Errorf("a resize to %d bytes gives %v", size, err)
		}
	}
	memory, err := mapMemory(file, memoryBytes(ringBytes))
	if err == nil {
		_, err = socket.Write([]byte{0})
	}
	if err = errors.Join(err, <-result); err != nil {
		t.Fatal(err)
	}
	if unix.Fallocate(int(file.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, 0, controlBytes) == nil {
		t.Error("the client has punched a hole")
	}
	if unix.Madvise(memory, unix.MADV_REMOVE) == nil {
		t.Error("the client has removed the pages")
	}
}

func TestAClientThatMakesNoPagesGetsNoLink(t *testing.T) {
	path, result := listenOnce(t, t.TempDir(), shakeHands)
	socket, _ := takeFile(t, path)
	_, _ = socket.Write([]byte{0})
	if err := <-result; err == nil || !strings.Contains(err.Error(), "MAP_POPULATE") {
		t.Errorf("the handshake gives %v", err)
	}
	if said, _ := io.ReadAll(socket); !strings.HasPrefix(string(said), "\x00the client has not made") {
		t.Errorf("the client reads %q", said)
	}
}

func TestAClientThatLeavesAtOnceIsNoFault(t *testing.T) {
	path, result := listenOnce(t, t.TempDir(), shakeHands)
	socket, err := dialSocket(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	socket.Close()
	if err := <-result; err != io.EOF {
		t.Errorf("the handshake gives %v", err)
	}
}

// The replica closes each of these connections at once, and their descriptors stay under way.
func TestAUserCanLeaveOnlyAFewGreetingsUnread(t *testing.T) {
	if !testnet.Long {
		t.Skip("it takes seconds, and runs with the tag long")
	}
	path := Path(t.TempDir(), 1, OUCH)
	l, err := Listen(path, 1)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	serve := func() error {
		conn, err := l.Accept()
		if err != nil {
			return err
		}
		defer conn.Close()
		return shakeHands(conn.(*Socket))
	}
	var unread []*net.UnixConn
	for n := range greetingsAtOnce + 1 {
		socket, err := dialSocket(t.Context(), path)
		if err != nil {
			t.Fatal(err)
		}
		defer socket.Close()
		_ = socket.CloseWrite()
		unread = append(unread, socket)
		if err := serve(); (err == errNoSlot) != (n == greetingsAtOnce) {
			t.Fatalf("handshake %d gives %v", n, err)
		}
	}
	unread[0].Close()
	testnet.Until(t, func() bool {
		go serve()
		_, err := Dial(t.Context(), path)
		return err == nil
	}, "a closed socket keeps its turn")
}

func TestABellThatWasNotAskedForBreaksTheLink(t *testing.T) {
	var replica *Link
	path, result := listenOnce(t, t.TempDir(), func(s *Socket) (err error) {
		replica, err = s.Handshake(0)
		return err
	})
	c, err := Dial(t.Context(), path)
	if err = errors.Join(err, <-result); err != nil {
		t.Fatal(err)
	}
	replica.Watch().AskForBell()
	_, _ = c.Socket.Write([]byte{1})
	wakes := 0
	replica.AwaitEnd(func() {
		wakes++
		_, _ = c.Socket.Write([]byte{1})
	})
	if _, err := replica.Read(make([]byte, 1)); wakes != 2 || !errors.Is(err, ErrBroken) {
		t.Errorf("after %d bells: %v", wakes, err)
	}
}

func TestARefusedClientLearnsWhy(t *testing.T) {
	path, _ := listenOnce(t, t.TempDir(), func(s *Socket) error {
		s.Refuse("there are too many")
		return nil
	})
	const want = "replica 2 refuses the connection: there are too many"
	if _, err := Dial(t.Context(), path); err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestDialEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	path, _ := listenOnce(t, t.TempDir(), func(*Socket) error {
		cancel()
		return nil
	})
	if _, err := Dial(ctx, path); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

func TestOnlyTheSocketOfADeadReplicaIsReplaced(t *testing.T) {
	dir := t.TempDir()
	path := Path(dir, 1, FIX)
	first, err := Listen(path, 1)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Listen(path, 1); err == nil || !strings.Contains(err.Error(), "another process listens") {
		t.Errorf("a second listener gets %v", err)
	}
	first.(*listener).UnixListener.Close() // as when its process is killed
	second, err := Listen(path, 1)
	if err != nil {
		t.Fatal(err)
	}
	_ = os.Remove(path)
	third, err := Listen(path, 1)
	if err != nil {
		t.Fatal(err)
	}
	second.Close()
	if listens, err := Listens(path); !listens {
		t.Errorf("a listener has removed the socket of another one: %v", err)
	}
	third.Close()
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
	if err := os.WriteFile(path, []byte("notes"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Listen(path, 1); err == nil || !strings.Contains(err.Error(), "is no socket") {
		t.Errorf("beside a file of that name: %v", err)
	}
}
