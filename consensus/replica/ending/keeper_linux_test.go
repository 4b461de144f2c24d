//go:build amd64 || arm64

package ending

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

const child = "ENDING_TEST_CHILD"

// TestMain is also the process that is killed: it has much memory, and a port.
func TestMain(m *testing.M) {
	if os.Getenv(child) == "" {
		os.Exit(m.Run())
	}
	if err := CloseFirst(); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	lock, err := os.OpenFile(os.Getenv(child), os.O_RDWR|os.O_CREATE, 0o600)
	if err == nil {
		err = unix.Flock(int(lock.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	}
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	defer lock.Close()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	memory := make([]byte, 64<<20)
	for i := 0; i < len(memory); i += 4096 {
		memory[i] = 1
	}
	fmt.Println(l.Addr())
	for {
		if conn, err := l.Accept(); err == nil {
			go func() { _, _ = io.Copy(conn, conn) }()
		}
	}
}

// A process with a keeper works as before. When it is killed, its connections end, and so does the
// keeper. Whoever starts it again at once finds its lock free.
func TestKilled(t *testing.T) {
	file := filepath.Join(t.TempDir(), "lock")
	c := exec.Command(os.Args[0])
	c.Env = append(os.Environ(), child+"="+file)
	out, err := c.StdoutPipe()
	if err == nil {
		err = c.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Process.Kill(); _ = c.Wait() }()
	address, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	conn, err := net.Dial("tcp", strings.TrimSpace(address))
	if err != nil {
		t.Fatalf("%v: %v", strings.TrimSpace(address), err)
	}
	defer conn.Close()
	if _, err := conn.Write([]byte("x")); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(conn, make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	keepers := childrenOf(t, c.Process.Pid)
	if len(keepers) != 1 {
		t.Fatalf("it has the children %v, want one", keepers)
	}
	for !watchesOnly(t, keepers[0], c.Process.Pid) { // it closes its copies when it has begun
		time.Sleep(time.Millisecond)
	}
	if err := c.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	if n, err := conn.Read(make([]byte, 1)); err == nil {
		t.Errorf("%d bytes of a process that is dead", n)
	}
	_ = c.Wait()
	lock, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()
	if err := unix.Flock(int(lock.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		t.Errorf("lock of a process that is gone: %v", err)
	}
	for running(keepers[0]) {
		time.Sleep(time.Millisecond)
	}
}

// watchesOnly tells whether a keeper has no file but the process that it waits for. The end of a
// thread of that process would be too early.
func watchesOnly(t *testing.T, keeper string, pid int) bool {
	open, err := os.ReadDir("/proc/" + keeper + "/fd")
	if err != nil {
		t.Fatal(err)
	}
	about, err := os.ReadFile("/proc/" + keeper + "/fdinfo/0")
	return err == nil && len(open) == 1 && strings.Contains(string(about), fmt.Sprintf("\nPid:\t%d\n", pid))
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

// running tells whether a process is there, and not only its entry, which its parent removes.
func running(pid string) bool {
	text, err := os.ReadFile("/proc/" + pid + "/stat")
	if err != nil {
		return false
	}
	_, state, _ := strings.Cut(string(text), ") ")
	return !strings.HasPrefix(state, "Z")
}

func TestReleaseLeavesNoProcess(t *testing.T) {
	if err := CloseFirst(); err != nil {
		t.Fatal(err)
	}
	keepers := childrenOf(t, os.Getpid())
	if Release(); len(keepers) != 1 || running(keepers[0]) {
		t.Errorf("it had the children %v, want one that has ended", keepers)
	}
}
