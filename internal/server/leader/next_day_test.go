package leader

import (
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/config"
)

// A new schedule ends the day a millisecond after it is applied. Orders must wait from then on,
// although Tend has not been called since.
func TestAChangedScheduleHoldsOrdersAtOnce(t *testing.T) {
	a := newAlone(func(*book.Limits) {})
	a.await(t, "the market opens", a.Ready)
	a.now = int64(time.Minute - time.Millisecond)
	a.record(t, config.Day{BeginsAt: "00:01", TimeZone: "UTC"}.Schedule())
	if a.AwaitsDay(a.market) {
		t.Error("orders wait before the day has ended")
	}
	a.now = int64(time.Minute)
	if !a.AwaitsDay(a.market) {
		t.Error("orders are taken after the day has ended")
	}
}
