//go:build long

package endtoend

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"exchange/internal/cluster"

	"golang.org/x/sys/unix"
)

func TestClientOrdersAndEditing(t *testing.T) {
	dir := startDemo(t)
	script := func(t *testing.T, wanted int, lines string, args ...string) string {
		t.Helper()
		out, errs, status := run(t, lines, append([]string{"client"}, args...)...)
		if status != wanted {
			t.Errorf("status %d: %s%s", status, out, errs)
		}
		return out
	}
	ids := func(out string) (all []any) {
		for _, m := range regexp.MustCompile(`(?m)^> (\S+)`).FindAllStringSubmatch(out, -1) {
			all = append(all, m[1])
		}
		return all
	}

	t.Run("stops", func(t *testing.T) {
		out := script(t, 0, "# two stops\nsell xyz2 10 @ market stop=9.50 # a stop\nsell xyz2 20 @ 9.40 stop=9.50 gtc\n"+
			"buy XYZ2 1@market stop=99\n", "--dir", dir)
		saysInOrder(t, out, "accepted: sell XYZ2 10@market, stop 9.50", "accepted: sell XYZ2 20@9.40, stop 9.50")
		id := ids(out)
		out = script(t, 0, fmt.Sprintf("replace %s 15@market stop=9.60\nreplace %s 25@9.55\ncancel %[3]s\ncancel %[3]s\n"+
			"orders\nbuy XYZ2 16@9.50\nsell XYZ2 1@9.50\n", id...)+"orders\n", "--dir", dir)
		saysInOrder(t, out, "15@market, stop 9.60, 0 done, 15 open", "25@9.55, stop 9.50, 0 done, 25 open",
			fmt.Sprintf("< %s cancelled, 0 done", id[2]), fmt.Sprintf("< %s cancel refused: ", id[2]),
			"sell XYZ2 15@market, stop 9.60, 0 done", "stop price reached", "filled 15@9.50, 15 done, 0 open")
		// The stop-limit order was triggered, and rests.
		out = script(t, 0, fmt.Sprintf("replace %s 30@9.70\n", ids(out)[1]), "--dir", dir)
		saysInOrder(t, out, " replaces ", "30@9.70")
		saysInOrder(t, script(t, exitFailed, "sell XYZ2 1@1 stop=2\n", "--dir", dir, "--ouch", "demo"), "! OUCH has no stop=")
	})

	t.Run("lower case without a list of instruments", func(t *testing.T) {
		f, err := cluster.ReadFile(dir)
		if err != nil {
			t.Fatal(err)
		}
		for _, args := range [][]string{
			{"--fix", strings.Join(f.Addresses(cluster.Replica.FIXAddress), ","), "--sender", f.FIXSessions[0].Sender,
				"--username", f.FIXSessions[0].Username, "--password", f.FIXSessions[0].Password},
			{"--ouch", strings.Join(f.Addresses(cluster.Replica.OUCHAddress), ","),
				"--username", f.OUCH[0].Username, "--password", f.OUCH[0].Password},
		} {
			out := script(t, 0, "buy xyz3 1 @ 1\nbuy xyz3 2 @ 1\n", args...)
			saysInOrder(t, out, "buy xyz3 1@1", "* trying XYZ3", "accepted: buy XYZ3 1@1.00", "accepted: buy XYZ3 2@1.00")
			if strings.Count(out, "rejected") != 1 {
				t.Errorf("the symbol is not remembered:\n%s", out)
			}
		}
	})

	t.Run("a line that is too long", func(t *testing.T) {
		script(t, exitFailed, strings.Repeat("x", 1<<17)+"\n", "--dir", dir)
	})

	t.Run("editing", func(t *testing.T) {
		const left, up, backspace = "\x1b[D", "\x1b[A", "\x7f"
		c, shown, keyboard := terminal(t, 80, 24, []string{"NO_COLOR=1"}, "client", "--dir", dir, "--sender", "CLIENT2")
		press := func(keys, answer string, times int) {
			t.Helper()
			io.WriteString(keyboard, keys)
			shown.wait(t, answer, times)
		}
		press("", "logged on", 1)
		press("buy xyz1 100 @ 10\r", "accepted: buy XYZ1 100@10.00", 1)
		press("buy xyz1 7", "buy xyz1 7", 1)
		script(t, 0, "sell XYZ1 30@10\n", "--dir", dir, "--sender", "CLIENT3")
		press("", "30 done, 70 open\r\norder> buy xyz1 7", 1) // the line is drawn again below the report
		press(" @ 9\r", "accepted: buy XYZ1 7@9.00", 1)
		press(up+strings.Repeat(left, len(" @ 9"))+backspace+"8\r", "accepted: buy XYZ1 8@9.00", 1)
		press("\x04", "open orders: 3", 1)
		if err := c.Wait(); err != nil {
			t.Errorf("after Ctrl-D: %v", err)
		}
	})

	t.Run("top shows the orders", func(t *testing.T) {
		c, shown, keyboard := terminal(t, 80, 24, nil, "top", "XYZ1", "--dir", dir)
		shown.wait(t, "ORDERS/S", 1)
		shown.wait(t, "10.00", 1)
		io.WriteString(keyboard, "\x03")
		if err := c.Wait(); err != nil {
			t.Error(err)
		}
		shown.wait(t, leaveScreen, 1)
	})

	for _, end := range []string{"quit\r", "wait 1h\r\x03", "SIGTERM"} {
		t.Run("the terminal is restored after "+end, func(t *testing.T) {
			c, shown, keyboard := terminal(t, 80, 24, nil, "client", "--dir", dir, "--ouch", "demo")
			echoes := func() bool {
				mode, err := unix.IoctlGetTermios(int(keyboard.(*os.File).Fd()), unix.TCGETS)
				if err != nil {
					t.Fatal(err)
				}
				return mode.Lflag&unix.ECHO != 0
			}
			shown.wait(t, "logged in", 1)
			if echoes() {
				t.Error("the terminal is not in raw mode")
			}
			if end == "SIGTERM" {
				c.Process.Signal(syscall.SIGTERM)
			} else {
				io.WriteString(keyboard, end)
			}
			if err := c.Wait(); err != nil || !echoes() {
				t.Errorf("error %v, echo %v", err, echoes())
			}
		})
	}
}
