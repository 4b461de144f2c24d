package server

import (
	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/replicaapi"
)

// logEvents writes a line for each event that an operator should know of.
func (r *Replica) logEvents(c *book.Command, events []book.Event) {
	switch c.Kind {
	case book.SetPhase, book.CallTimer:
		r.warnOfStuckCall(events)
	case book.Operate, book.Tick, book.RecordPart:
		r.logActions(events)
	case book.Logon:
		r.warnOfLostReports(events)
	}
}

// warnOfStuckCall logs that a call has been extended without an end.
func (r *Replica) warnOfStuckCall(events []book.Event) {
	for i := range events {
		if e := &events[i]; e.Kind == book.CallTimed && e.CallTiming().EndsAt == 0 {
			r.log.Warn().Str("symbol", r.market.InstrumentEntry(e.Instrument).Name).
				Msg("an auction price is outside the wide price band; " + replicaapi.StuckCallAdvice)
		}
	}
}

// actionRecord is the Code of the events about a book.ActionNote.
const actionRecord = 9

// logActions writes a line about each action that is done.
func (r *Replica) logActions(events []book.Event) {
	for i := range events {
		if e := &events[i]; e.Kind == book.Operated {
			a := admin.Describe(r.market, &book.Action{Done: true, Code: e.Code, Instrument: e.Instrument, Operator: e.ClientID,
				About: e.OrigID})
			r.log.Info().Str("operator", a.Operator).Str("action", a.What).Str("participant",
				a.Participant).Str("session", a.Session).
				Str("symbol", a.Symbol).Int64("orders", e.Qty).Msg("an operator has acted")
		} else if e.Kind == book.RecordDone && e.InSeq != 0 && e.Code == actionRecord {
			if done, _ := r.market.ActionByRequest(e.InSeq); done.Done {
				a := admin.Describe(r.market, &done)
				r.log.Info().Str("operator", a.Operator).Str("action", a.What).
					Str("subject", a.Subject).Str("result", a.Result).Bool("refused", a.Refused).Msg("an operator has acted")
			}
		}
	}
}

// warnOfLostReports logs that a session's reports could not be carried over a reset.
func (r *Replica) warnOfLostReports(events []book.Event) {
	for i := range events {
		if e := &events[i]; e.Kind == book.ReportsLost {
			r.log.Warn().Str("session", r.market.Session(e.Session).Name).Int64("reports", e.Qty).
				Msg("too many reports were undelivered at a reset, and the oldest are dropped: send the participant its trades (exchange trades)")
		}
	}
}
