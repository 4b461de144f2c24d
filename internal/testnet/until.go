package testnet

import (
	"testing"
	"time"
)

// patience bounds a wait, so that a test which hangs says what it waited for. It is far above what
// any step takes on a busy machine, and no test depends on it.
const patience = time.Minute

// Until waits until a condition holds. If it never does, the test ends with the message. The
// message is formatted only then, so an argument that is a pointer shows the last state.
func Until(t testing.TB, holds func() bool, format string, args ...any) {
	t.Helper()
	end, pause := time.Now().Add(patience), time.Millisecond
	for !holds() {
		if time.Now().After(end) {
			t.Fatalf(format, args...)
		}
		time.Sleep(pause)
		pause = min(2*pause, 20*time.Millisecond)
	}
}
