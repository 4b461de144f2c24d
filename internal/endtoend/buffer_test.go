package endtoend

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"

	"exchange/internal/testnet"
)

// lockedBuffer collects a process's output while a test reads it.
type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lockedBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// wait waits until the text has come so many times.
func (l *lockedBuffer) wait(t *testing.T, text string, times int) {
	t.Helper()
	waitForText(t, l, text, times)
}

// logFile is the path of a file that a process writes while a test reads it.
type logFile string

func (l logFile) String() string {
	text, _ := os.ReadFile(string(l))
	return string(text)
}

// wait waits until the text has come so many times.
func (l logFile) wait(t *testing.T, text string, times int) {
	t.Helper()
	waitForText(t, l, text, times)
}

func waitForText(t *testing.T, output fmt.Stringer, text string, times int) {
	t.Helper()
	testnet.Until(t, func() bool { return strings.Count(output.String(), text) >= times },
		"%q did not come %d times:\n%s", text, times, output)
}
