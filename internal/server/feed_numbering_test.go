package server

import (
	"strings"
	"testing"
	"time"

	"exchange/book"
)

// A WebSocket client that resumes after an upgrade must find the sequence numbers of the older
// release. So the event "listed", and the other new ones, begin with the next feed session.
func TestTheChannelFullIsRenumberedOnlyInANewSession(t *testing.T) {
	expect := func(d *tradingDays, sequence string) {
		t.Helper()
		d.load(bareReplica(d.cfg), d.state)
		if got := d.get("book"); !strings.HasPrefix(got, `{"sequence":`+sequence+",") {
			t.Errorf("got %s, want the sequence number %s", got, sequence)
		}
	}
	expect(openTradingDays(t, book.SafeVersion), "1")

	d := openTradingDays(t, book.SafeVersion-1)
	d.newDay(time.Hour)
	expect(d, "0")
	d.give(book.Command{Kind: book.RaiseBehaviour, Code: book.SafeVersion})
	expect(d, "0")
	d.newDay(time.Hour)
	expect(d, "1")
}
