//go:build long

package endtoend

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"exchange/internal/cluster"

	"golang.org/x/sys/unix"
)

// These sequences switch a terminal to its alternate screen without a cursor, and back.
const (
	enterScreen = "\x1b[?1049h\x1b[?25l"
	leaveScreen = "\x1b[?25h\x1b[?1049l"
)

var ansi = regexp.MustCompile(`\x1b\[[0-9;?]*[A-Za-z]`)

// terminal runs the program on a pseudo-terminal; what it shows goes to the buffer.
func terminal(t *testing.T, columns, rows uint16, environment []string, args ...string) (c *exec.Cmd, shown *lockedBuffer, keyboard io.Writer) {
	t.Helper()
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Skip(err)
	}
	fd := int(master.Fd())
	number, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	if err := unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	if err := unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Col: columns, Row: rows}); err != nil {
		t.Fatal(err)
	}
	slave, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer slave.Close()
	c = programCommand(args...)
	c.Env = append(append(os.Environ(), "TERM=xterm", "NO_COLOR="), environment...)
	c.Stdin, c.Stdout, c.Stderr = slave, slave, slave
	c.SysProcAttr.Setsid, c.SysProcAttr.Setctty = true, true
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	shown = new(lockedBuffer)
	go io.Copy(shown, master)
	t.Cleanup(func() {
		c.Process.Kill()
		master.Close()
	})
	return c, shown, master
}

// On a terminal of 80 x 24 a demo's banner stays, its tape goes on below, and Ctrl-C ends it; the
// banner has what a client of one's own logs on with.
func TestDemoOnATerminal(t *testing.T) {
	needShm(t)
	dir := t.TempDir()
	c, shown, keyboard := terminal(t, 80, 24, nil, "demo", "--dir", dir)
	shown.wait(t, " trade ", 8)
	f, err := cluster.ReadFile(dir)
	if err != nil {
		t.Fatal(err)
	}
	banner, _, _ := strings.Cut(ansi.ReplaceAllString(shown.String(), ""), " trade ")
	for _, s := range f.FIXSessions {
		if logon := fmt.Sprintf("49=%s 56=%s 553=%s 554=%s", s.Sender, s.Target, s.Username, s.Password); s.Sender == "CLIENT1" && !strings.Contains(banner, logon) {
			t.Errorf("%q is not in the banner", logon)
		}
	}
	for _, way := range []string{"WebSocket ws://" + f.Replicas[2].HTTP + "/ws", " watch ABC --dir "} {
		if !strings.Contains(banner, way) {
			t.Errorf("%q is not in the banner", way)
		}
	}
	lines := strings.Split(banner, "\r\n")
	for _, line := range lines {
		if len(line) > 80 && !strings.Contains(line, dir) {
			t.Errorf("%d columns: %q", len(line), line)
		}
	}
	if len(lines) > 20 {
		t.Errorf("%d lines", len(lines))
	}
	if !strings.Contains(shown.String(), "\x1b[1m") {
		t.Error("it has no colours")
	}
	io.WriteString(keyboard, "\x03")
	if err := c.Wait(); err != nil {
		t.Errorf("after Ctrl-C: %v", err)
	}
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
	if t.Failed() {
		t.Log(banner)
	}
}

// The ladder uses the terminal's other screen and gives the first one back, however it ends; status
// has colours on a terminal that wants them.
func TestWatchAndStatusOnATerminal(t *testing.T) {
	dir := startDemo(t)
	if out, errs, status := run(t, "buy XYZ1 100@10.00\n", "client", "--dir", dir); status != 0 {
		t.Fatalf("client: %s%s", out, errs)
	}
	for name, end := range map[string]func(*exec.Cmd, io.Writer){
		"Ctrl-C":     func(_ *exec.Cmd, keyboard io.Writer) { io.WriteString(keyboard, "\x03") },
		"terminated": func(c *exec.Cmd, _ io.Writer) { c.Process.Signal(syscall.SIGTERM) },
	} {
		c, shown, keyboard := terminal(t, 80, 24, nil, "watch", "XYZ1", "--dir", dir)
		shown.wait(t, "10.00", 1)
		end(c, keyboard)
		if err := c.Wait(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		shown.wait(t, leaveScreen, 1)
		if !strings.HasPrefix(shown.String(), enterScreen) || !strings.Contains(shown.String(), "feed from 127.0.0.1:") {
			t.Errorf("%s: %q", name, shown.String())
		}
	}
	for environment, coloured := range map[string]bool{"A=": true, "NO_COLOR=1": false, "TERM=dumb": false} {
		c, shown, _ := terminal(t, 80, 24, []string{environment}, "status", "--dir", dir)
		if err := c.Wait(); err != nil {
			t.Error(err)
		}
		shown.wait(t, "state hashes of", 1)
		if strings.Contains(shown.String(), "\x1b[3") != coloured {
			t.Errorf("%s: %q", environment, shown.String())
		}
		for _, line := range strings.Split(ansi.ReplaceAllString(shown.String(), ""), "\r\n") {
			if strings.HasPrefix(line, "REPLICA") && len(line) > 80 {
				t.Errorf("%d columns: %q", len(line), line)
			}
		}
	}
	if out, _, _ := run(t, "", "status", "--dir", dir); strings.Contains(out, "\x1b") {
		t.Errorf("colours in a pipe: %q", out)
	}
}

// A cluster that has lost its majority says so, and that it has to be started again; one whose
// replicas are only stopped says how they go on.
func TestNoQuorumIsSaid(t *testing.T) {
	t.Parallel()
	needShm(t)
	dir := t.TempDir()
	c := programCommand("demo", "--dir", dir, "--traders", "0", "--restart-after", "200ms", "--durability", "none")
	var said lockedBuffer
	c.Stdout, c.Stderr = &said, &said
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		c.Process.Signal(os.Interrupt)
		c.Wait()
	}()
	all := func(s cluster.Survey) bool { return s.Leader != 0 && s.Voters() == 3 }
	_, f := waitFor(t, dir, all)
	two := []int{f.Replicas[1].PID, f.Replicas[2].PID}
	for _, pid := range two {
		syscall.Kill(pid, syscall.SIGSTOP)
	}
	// The words between these two parts depend on whether the replica that answers is the leader.
	said.wait(t, "no quorum: 1 of 3 replicas can vote, and 2 are needed; ", 1)
	said.wait(t, fmt.Sprintf("No answer from replica 2 and 3. To continue a stopped process, run: kill -CONT %d %d", two[0], two[1]), 1)
	for _, pid := range two {
		syscall.Kill(pid, syscall.SIGCONT)
	}
	_, f = waitFor(t, dir, all)
	for _, r := range f.Replicas[1:] {
		syscall.Kill(r.PID, syscall.SIGKILL)
	}
	said.wait(t, "This cluster cannot continue: press Ctrl-C, and start it again", 1)
	// It knows why when the two are back, without their memory.
	for until := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		out, errs, status := run(t, "", "status", "--dir", dir)
		if status == exitFailed && strings.Contains(errs, "no quorum: 1 of 3 replicas") && strings.Contains(errs, "start it again") {
			break
		}
		if time.Now().After(until) {
			t.Fatalf("status %d: %s%s", status, out, errs)
		}
	}
}
