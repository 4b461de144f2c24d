package ouch

import (
	"slices"
	"testing"

	"exchange/book"
)

// reportOfKind maps each kind of event that can have a sequence number in an OUCH account to a
// report type. The test venue fails the test on a sequenced event of any other kind.
var reportOfKind = map[book.EventKind]ReportType{
	book.SystemEventOccurred: SystemEvent, book.SessionMessageSent: QueryAnswer, book.Accepted: Accepted,
	book.Rejected: Rejected, book.Replaced: Replaced, book.Filled: Executed, book.Cancelled: Canceled, book.Reduced: Canceled,
	book.Refreshed: Restated, book.CancelRejected: CancelReject, book.TradeCancelled: BrokenTrade, book.CarriedOver: Executed,
}

func TestEachNumberedEventIsOneReport(t *testing.T) {
	unnumbered := []book.EventKind{book.InstrumentListed, book.TradingStateChanged, book.ParticipantAdded,
		book.SessionAdded, book.Rested, book.SessionClosed, book.CommandDropped, book.Triggered, book.MassCancelled,
		book.Told, book.Operated, book.RecordDone, book.RecordRefused, book.ReportsLost, book.ReferenceChanged,
		book.Indicated, book.Uncrossed, book.CallTimed, book.TradeLogged, book.Reprinted, book.QuoteAnswered,
		book.ProtectionReset}
	table := lineDirectory{v: newVenue(t)}
	for kind := book.EventKind(1); kind.String() != book.EventKind(0).String(); kind++ {
		if slices.Contains(unnumbered, kind) {
			continue
		}
		e := book.Event{Kind: kind, OutSeq: 2, Instrument: 1, NextIn: 5, Epoch: uint32(book.Filled),
			ClientID: book.NumberID(5), OrigID: book.NumberID(5)}
		var r, read Report
		r.FromEvent(&e, table)
		if err := read.Parse(r.AppendTo(nil)); err != nil || read.Type != reportOfKind[kind] || read.Type != SystemEvent && read.UserRefNum != 5 {
			t.Errorf("%v gives %s: %v. Give it a report, or list it as unnumbered", kind, describe(&read), err)
		}
	}
}
