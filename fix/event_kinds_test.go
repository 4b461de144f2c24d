package fix

import (
	"bytes"
	"slices"
	"testing"

	"exchange/book"
)

// messageOfKind has a MsgType for each kind of event that may get a sequence number in a FIX
// session. The simulated market of this package's tests (type hall) fails a test if any other kind
// of event gets a sequence number.
var messageOfKind = map[book.EventKind]string{
	book.Accepted: "8", book.Rejected: "8", book.Filled: "8", book.Cancelled: "8", book.Reduced: "8", book.Replaced: "8",
	book.Triggered: "8", book.Told: "8", book.TradeCancelled: "8", book.CarriedOver: "8", book.CancelRejected: "9",
	book.MassCancelled: "r", book.QuoteAnswered: "b", book.ReportsLost: "j", book.SessionMessageSent: "0",
}

// Every event with a sequence number must be encoded as one message. Otherwise the client would see
// a gap that no resend can fill.
func TestEachNumberedEventIsOneMessage(t *testing.T) {
	unnumbered := []book.EventKind{book.InstrumentListed, book.TradingStateChanged, book.SystemEventOccurred,
		book.ParticipantAdded, book.SessionAdded, book.Rested, book.SessionClosed, book.CommandDropped, book.Refreshed,
		book.Operated, book.RecordDone, book.RecordRefused, book.ReferenceChanged, book.Indicated, book.Uncrossed,
		book.CallTimed, book.TradeLogged, book.Reprinted, book.ProtectionReset}
	for kind := book.EventKind(1); kind.String() != book.EventKind(0).String(); kind++ {
		if slices.Contains(unnumbered, kind) {
			continue
		}
		for _, v := range []*Version{FIX42, FIX44, FIX50SP2} {
			if kind == book.MassCancelled && v == FIX42 { // FIX.4.2 has no mass cancel
				continue
			}
			ev := book.Event{Kind: kind, Session: 7, OutSeq: 2, Instrument: 1, OrderID: 1, Price: 1, Qty: 2, Leaves: 2,
				Epoch: uint32(book.Filled), ClientID: book.ClientID{'a'}, OrigID: book.ClientID{'b'}}
			if kind == book.SessionMessageSent {
				ev.Code = '0'
			} else if kind == book.MassCancelled {
				ev.Code = 'S'
			} else if kind == book.Told {
				ev.OrigID = book.ClientID{}
			}
			frame := EncodeEvent(nil, &ev, &EncodeContext{Version: v, Sender: "A", Target: "B", Directory: newFloor()})
			var m Message
			if err := m.Parse(v, frame); err != nil || bytes.Count(frame, []byte("\x0135=")) != 1 || string(m.MsgType()) != messageOfKind[kind] {
				t.Errorf("%v in %s gives %q: %v. Give it a message, or list it as unnumbered", kind, v.Name, Readable(frame), err)
			}
		}
	}
}
