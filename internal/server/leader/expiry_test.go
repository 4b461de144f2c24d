package leader

import (
	"testing"
	"time"

	"exchange/book"
)

func TestWhatLetsTimeEndOrders(t *testing.T) {
	for name, change := range map[string]func(*alone){
		"an expiry time": func(a *alone) {
			a.enter(1, book.Command{TIF: book.GoodTillDate, Expire: int64(time.Hour), Price: 1000, Qty: 1})
		},
		"a scheduled day": func(a *alone) {
			a.record(t, book.Schedule{BeginsAt: "22:00", TimeZone: "UTC", Reset: book.ResetNever})
		},
		"a calendar": func(a *alone) {
			a.record(t, book.CalendarChange{Calendar: book.Calendar{Name: "MAIN", ClosingCall: 60, Close: 60}})
		},
		"cancel on disconnect": func(a *alone) {
			spec := a.market.SessionEntry(1).SessionSpec
			spec.Flags |= book.CancelOnDisconnect
			a.record(t, book.SessionChange{SessionSpec: spec})
		},
	} {
		a := withOrders(t)
		before := EndsOrdersByTime(a.market)
		change(a)
		if after := EndsOrdersByTime(a.market); before || !after {
			t.Errorf("%s: %t without it, and %t with it", name, before, after)
		}
	}
}
