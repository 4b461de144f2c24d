//go:build long

package endtoend

import (
	"io"
	"strings"
	"testing"
)

func TestEndDayAsksOnATerminal(t *testing.T) {
	dir := startDemo(t)
	if out, errs, _ := run(t, "buy ABC 1@10.00 gtc\nquit\n", "client", "--dir", dir, "--sender", "CLIENT1"); !strings.Contains(out, "accepted") {
		t.Fatal(out, errs)
	}
	for _, step := range [][2]string{{"n\n", "not confirmed"}, {"y\n", "the day has ended"}} {
		c, shown, keyboard := terminal(t, 200, 24, nil, "admin", "end-day", "--dir", dir)
		shown.wait(t, "would be cancelled", 1)
		io.WriteString(keyboard, step[0])
		shown.wait(t, step[1], 1)
		c.Wait()
	}
}
