// Package journald gives lines of output their priority in systemd's journal, so that
// `journalctl -p warning` finds the warnings. systemd reads the priority from the start of a line.
package journald

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"syscall"
)

// The priorities of syslog, as systemd expects them at the start of a line.
const (
	Error   = "<3>"
	Warning = "<4>"
	Info    = "<6>"
	Debug   = "<7>"
)

// Reads reports whether a file leads to the journal. A process also inherits systemd's variable
// when its output is redirected, so the variable names the stream.
func Reads(f *os.File) bool {
	info, err := f.Stat()
	if err != nil {
		return false
	}
	stream, known := info.Sys().(*syscall.Stat_t)
	return known && os.Getenv("JOURNAL_STREAM") == fmt.Sprintf("%d:%d", stream.Dev, stream.Ino)
}

// Output wraps a command's standard output, if that leads to the journal. Lines that begin with
// "warning:" are warnings, and the others are information. Each write must have whole lines.
func Output(out io.Writer) io.Writer {
	if !Reads(os.Stdout) {
		return out
	}
	return output{out}
}

type output struct{ to io.Writer }

func (o output) Write(text []byte) (int, error) {
	for line := range bytes.Lines(text) {
		priority := Info
		if bytes.HasPrefix(bytes.TrimSpace(line), []byte("warning:")) {
			priority = Warning
		}
		if _, err := io.WriteString(o.to, priority+string(line)); err != nil {
			return 0, err
		}
	}
	return len(text), nil
}
