package replica

import (
	"io/fs"
	"strings"
	"syscall"
	"testing"
)

// If a directory lacks permissions or is read-only, the error tells the operator how to fix that.
func TestErrorsSayWhatToDo(t *testing.T) {
	for why, says := range map[syscall.Errno]string{syscall.EACCES: "chown", syscall.EROFS: "mount that disk for writing"} {
		if text := withAdvice(&fs.PathError{Op: "open", Path: "journal", Err: why}).Error(); !strings.Contains(text, says) {
			t.Errorf("%v: %s", why, text)
		}
	}
}
