package tcpstate

import (
	"testing"
	"time"
)

// Only the wait in the socket counts, and not the time that the process has spent on the request,
// such as on a password.
func TestLeftWhileWaiting(t *testing.T) {
	readAt := time.Now().Add(-time.Hour)
	for state, want := range map[State]bool{
		{Closed: true, Age: 2 * time.Hour}: true,
		{Reset: true, Age: 2 * time.Hour}:  true,
		{Closed: true, Age: time.Hour / 2}: false,
		{Age: 2 * time.Hour}:               false,
	} {
		if got := state.LeftWhileWaiting(readAt); got != want {
			t.Errorf("%+v: %v", state, got)
		}
	}
}
