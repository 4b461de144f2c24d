//go:build amd64 || arm64

package ending

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

const child = "ENDING_TEST_CHILD"

// TestMain also runs the child process that the tests kill. The child holds a lock and listens on a
// port. It sends each accepted socket through file descriptor 3, so that the socket stays open
// after the kill, as it would while a thread waits for a disk.
func TestMain(m *testing.M) {
	if os.Getenv(child) == "" {
		os.Exit(m.Run())
	}
	must := func(err error) {
		if err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
	}
	must(CloseFirst())
	lock, err := unix.Open(os.Getenv(child), unix.O_RDWR|unix.O_CREAT, 0o600)
	must(err)
	must(unix.Flock(lock, unix.LOCK_EX|unix.LOCK_NB))
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	must(err)
	fmt.Println(l.Addr())
	for {
		conn, err := l.AcceptTCP()
		must(err)
		raw, err := conn.SyscallConn()
		must(err)
		must(raw.Control(func(fd uintptr) { must(unix.Sendmsg(3, []byte{0}, unix.UnixRights(int(fd)), nil, 0)) }))
		go func() { _, _ = io.Copy(conn, conn) }()
	}
}

// victim is a child process that has a watchdog, together with a client connection to it.
type victim struct {
	*exec.Cmd
	lock, keeper string
	conn         net.Conn
}

func startVictim(t *testing.T, inherited ...*os.File) *victim {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	check(t, err)
	theirs := os.NewFile(uintptr(pair[0]), "")
	t.Cleanup(func() {
		theirs.Close()
		unix.Close(pair[1])
	})
	v := &victim{Cmd: exec.Command(os.Args[0]), lock: filepath.Join(t.TempDir(), "lock")}
	v.Env, v.ExtraFiles = append(os.Environ(), child+"="+v.lock), append([]*os.File{theirs}, inherited...)
	out, err := v.StdoutPipe()
	check(t, err)
	check(t, v.Start())
	t.Cleanup(func() {
		_ = v.Process.Kill()
		_ = v.Wait()
	})
	address, err := bufio.NewReader(out).ReadString('\n')
	check(t, err)
	v.conn, err = net.Dial("tcp", strings.TrimSpace(address))
	check(t, err)
	t.Cleanup(func() { v.conn.Close() })
	check(t, v.conn.SetDeadline(time.Now().Add(time.Minute)))
	carries(t, v.conn, v.conn)
	keepers := childrenOf(t, v.Process.Pid)
	if len(keepers) != 1 {
		t.Fatalf("it has the children %v, want one", keepers)
	}
	v.keeper = keepers[0]
	if name, _ := os.ReadFile("/proc/" + v.keeper + "/comm"); string(name) != "keeper\n" {
		t.Errorf("its child is called %q", name)
	}
	return v
}

// kill kills the process. It checks that the connection is reset, the watchdog ends, and the lock
// becomes free.
func (v *victim) kill(t *testing.T) {
	check(t, v.Process.Kill())
	if _, err := v.conn.Read(make([]byte, 1)); !errors.Is(err, unix.ECONNRESET) {
		t.Errorf("the connection ended with %v, want a reset", err)
	}
	for running(v.keeper) {
		time.Sleep(time.Millisecond)
	}
	_ = v.Wait()
	lock, err := os.Open(v.lock)
	check(t, err)
	defer lock.Close()
	check(t, unix.Flock(int(lock.Fd()), unix.LOCK_EX|unix.LOCK_NB))
}

func (v *victim) signalKeeper(t *testing.T, s unix.Signal) {
	pid, err := strconv.Atoi(v.keeper)
	check(t, err)
	check(t, unix.Kill(pid, s))
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func carries(t *testing.T, from io.Writer, to io.Reader) {
	t.Helper()
	_, err := from.Write([]byte("x"))
	check(t, err)
	_, err = io.ReadFull(to, make([]byte, 1))
	check(t, err)
}

func TestKilled(t *testing.T) { startVictim(t).kill(t) }

// The watchdog does not mistake Ctrl-Z and fg for the death of its parent. A stopped watchdog still
// notices a real death.
func TestStoppedKeeper(t *testing.T) {
	v := startVictim(t)
	for range 20 {
		v.signalKeeper(t, unix.SIGSTOP)
		v.signalKeeper(t, unix.SIGCONT)
		time.Sleep(2 * time.Millisecond)
		carries(t, v.conn, v.conn)
	}
	// Wait until the watchdog sleeps, because it may not have begun to watch yet.
	for stateOf(v.keeper) != 'S' {
		time.Sleep(time.Millisecond)
	}
	v.signalKeeper(t, unix.SIGSTOP)
	v.kill(t)
}

// The watchdog must not reset inherited sockets. For example, the server log may go to a socket
// that other processes write to as well.
func TestInheritedSocketsStay(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer l.Close()
	near, err := net.Dial("tcp", l.Addr().String())
	check(t, err)
	defer near.Close()
	far, err := l.Accept()
	check(t, err)
	defer far.Close()
	shared, err := near.(*net.TCPConn).File()
	check(t, err)
	defer shared.Close()
	startVictim(t, shared).kill(t)
	carries(t, near, far)
}

func childrenOf(t *testing.T, pid int) (all []string) {
	tasks, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	if err != nil {
		t.Fatal(err)
	}
	for _, task := range tasks {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%s/children", pid, task.Name()))
		if err != nil && !os.IsNotExist(err) {
			t.Fatal(err)
		}
		all = append(all, strings.Fields(string(text))...)
	}
	return all
}

// stateOf returns a process's state as ps shows it. A process that no longer exists counts as a
// zombie.
func stateOf(pid string) byte {
	text, _ := os.ReadFile("/proc/" + pid + "/stat")
	if _, state, there := strings.Cut(string(text), ") "); there {
		return state[0]
	}
	return 'Z'
}

func running(pid string) bool { return stateOf(pid) != 'Z' }

func TestReleaseLeavesNoProcess(t *testing.T) {
	if err := CloseFirst(); err != nil {
		t.Fatal(err)
	}
	keepers := childrenOf(t, os.Getpid())
	Release()
	if len(keepers) != 1 || running(keepers[0]) {
		t.Errorf("it had the children %v, want one that has ended", keepers)
	}
}
