package endtoend

import (
	"os"
	"strings"
	"testing"
)

// Not even root can make a directory in /proc.
func TestADirectoryThatCannotBeMade(t *testing.T) {
	refused(t, exitCannotRun, strings.Fields("backup --journal /dev -o /proc/exchange"), "/proc/exchange")
	refused(t, exitCannotRun, strings.Fields("demo --dir /proc/exchange"), "choose another with --dir")
}

func TestFullDiskBehindAnOutputFile(t *testing.T) {
	args := strings.Fields("generate --records 200 --prefill 20 -o /dev/full")
	refused(t, exitCannotRun, args, "no space left on device")
}

// What was printed into a full disk was not printed.
func TestFullDiskBehindStandardOutput(t *testing.T) {
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	if err != nil {
		t.Skip(err)
	}
	defer full.Close()
	for _, args := range [][]string{{"config", "print-defaults"}, {"version"}, {"drill", "list"}, {"help"}} {
		var said lockedBuffer
		c := programCommand(args...)
		c.Stdout, c.Stderr = full, &said
		_ = c.Run()
		if c.ProcessState.ExitCode() != exitCannotRun || !strings.Contains(said.String(), "no space left on device") {
			t.Errorf("%v: status %d: %s", args, c.ProcessState.ExitCode(), said.String())
		}
	}
}
