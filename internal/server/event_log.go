package server

import (
	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/replicaapi"
)

// logEvents writes to the server log those events of a command that an operator should know about.
func (r *Replica) logEvents(c *book.Command, events []book.Event) {
	switch c.Kind {
	case book.SetPhase, book.CallTimer:
		r.warnOfStuckCall(events)
	case book.Operate, book.Tick, book.RecordPart:
		r.logActions(events)
		r.phases.follow(r.market, c, events) // Here it costs an order nothing.
	case book.Logon:
		r.warnOfLostReports(events)
	}
}

// warnOfStuckCall logs each call phase that has been extended without an end time. Only an operator
// can end such a call phase.
func (r *Replica) warnOfStuckCall(events []book.Event) {
	for i := range events {
		if e := &events[i]; e.Kind == book.CallTimed && e.CallTiming().EndsAt == 0 {
			r.log.Warn().Str("symbol", r.market.InstrumentEntry(e.Instrument).Name).
				Msg("an auction price is outside the wide price band; " + replicaapi.StuckCallAdvice)
		}
	}
}

// actionRecord is the value of Event.Code in the events of a book.ActionNote record.
const actionRecord = 9

// logActions logs each operator's action that the events report as completed. It leaves out the
// single changes of an action such as apply, because there may be thousands.
func (r *Replica) logActions(events []book.Event) {
	for i := range events {
		if e := &events[i]; e.Kind == book.Operated {
			a := admin.Describe(r.market, &book.Action{Done: true, Code: e.Code, Instrument: e.Instrument, Operator: e.ClientID,
				About: e.OrigID})
			line := r.log.Info()
			if done, _ := r.market.ActionByRequest(e.InSeq); done.Subject != "" {
				line = line.Str("account", done.Subject)
			}
			line.Str("operator", a.Operator).Str("action", a.What).Str("participant",
				a.Participant).Str("session", a.Session).
				Str("symbol", a.Symbol).Int64("orders", e.Qty).Msg("an operator has acted")
		} else if e.Kind == book.RecordDone && e.InSeq != 0 && e.Code == actionRecord {
			done, _ := r.market.ActionByRequest(e.InSeq)
			if op := book.Op(done.Verb); done.Done && op != book.OpAdd && op != book.OpChange && op != book.OpRemove {
				a := admin.Describe(r.market, &done)
				r.log.Info().Str("operator", a.Operator).Str("action", a.What).
					Str("subject", a.Subject).Str("result", a.Result).Bool("refused", a.Refused).Msg("an operator has acted")
			}
		}
	}
}

// warnOfLostReports logs that undelivered reports of a session were dropped when its sequence
// numbers were reset.
func (r *Replica) warnOfLostReports(events []book.Event) {
	for i := range events {
		if e := &events[i]; e.Kind == book.ReportsLost {
			r.log.Warn().Str("session", r.market.Session(e.Session).Name).Int64("reports", e.Qty).
				Msg("too many reports were undelivered at a reset, and the oldest are dropped: " +
					"send the participant its trades (exchange trades)")
		}
	}
}
