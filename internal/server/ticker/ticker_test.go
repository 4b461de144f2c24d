package ticker

import (
	"testing"
	"time"
)

func TestTickerStartsOnceAndNotAfterStop(t *testing.T) {
	var running, stopped Ticker
	ticks, never := make(chan bool, 1), func() { t.Error("a function ran that was given too late") }
	running.Start(time.Millisecond, func() {
		select {
		case ticks <- true:
		default:
		}
	})
	running.Start(time.Nanosecond, never)
	stopped.Stop()
	stopped.Start(time.Nanosecond, never)
	for range 3 {
		<-ticks
	}
	running.Stop()
	close(ticks) // if the Ticker called its function again, the send would panic
}
