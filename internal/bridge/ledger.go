package bridge

import "exchange/internal/export"

// This message reports a change of a balance. Each day begins with its opening balances.
var ledgerTopic = &topic{kindLedger, "ledger", "exchange.ledger/v1"}

// firstLedgerPart is the part of an event's first row of the ledger. It lies behind the parts of a
// new day's reference data.
const firstLedgerPart = 1_000_000

// addLedger adds the step's rows of the ledger.
func (e *encoder) addLedger() error {
	event, part := -1, 0
	return e.rows.Ledger(func(r export.Row) {
		part++
		if r.Event != event {
			event, part = r.Event, firstLedgerPart
		}
		e.add(ledgerTopic, r.Symbol, event, part, r.Fields)
	})
}
