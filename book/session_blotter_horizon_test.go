package book

import (
	"fmt"
	"testing"

	"exchange/internal/testnet"
)

// The market keeps only the newest orders and fills of a REST session, and a WebHorizon says up to
// where it has dropped older ones. The horizon must cover all dropped entries, including those
// dropped before the cluster version was raised. A snapshot must preserve the horizon.
func TestTheHorizonCoversWhatWasDropped(t *testing.T) {
	if !testnet.Long {
		t.Skip("it takes seconds, and runs with the tag long")
	}
	s := newWebStoryUnder(t, VenueVersion)
	var events []Event
	enter := func(n int) {
		for i := range n {
			c := webLimit(fmt.Sprint("o", s.m.Orders()), Side(i%2), 1, 1000)
			c.Time = s.m.Time() + 1
			events = s.m.Apply(&c, events[:0])
		}
	}
	check := func() {
		t.Helper()
		h := HorizonOf(s.m, webSession)
		for id := range s.m.WebOrders(webSession, true, true, 0) {
			if h.Order+1 < id || h.Order > id+2 || h.Created == 0 {
				t.Errorf("the oldest order is %d, and the horizon %+v", id, h)
			}
			break
		}
		for position, f := range s.m.WebFills(webSession, true, 0) {
			if h.Fill+1 != position || h.FillTime == 0 || h.FillTime > f.Time {
				t.Errorf("the oldest fill is %+v, and the horizon %+v", *f, h)
			}
			break
		}
		s.m = restored(t, s.limits, s.m)
		if HorizonOf(s.m, webSession) != h {
			t.Errorf("%+v comes back as %+v", h, HorizonOf(s.m, webSession))
		}
	}
	enter(100)
	if HorizonOf(s.m, webSession) != (WebHorizon{}) {
		t.Error("nothing is dropped yet")
	}
	enter(KeptWebOrders)
	check()
	s.play("behaviour newest")
	enter(100)
	check()
}
