package leader

import (
	"slices"

	"exchange/book"
	"exchange/internal/config"
)

// appendListing appends the commands that list an instrument: a record, if the rules in effect have
// records and it fits into one, or else the older command.
func appendListing(q []book.Command, m *book.Market, i config.Instrument) []book.Command {
	t, err := i.Terms()
	if err == nil && !t.Plain() {
		return q // it waits for the rules for reference data
	} else if err != nil {
		t.Tick = 1 // without a lot, the market refuses it
	}
	if q, err := m.AppendRecord(q, book.Listing{Symbol: i.Symbol, Tick: t.Tick, Lot: t.Lot}, 0); err == nil {
		return q
	}
	return append(q, book.Command{Kind: book.ListInstrument, ClientID: book.MakeClientID(i.Symbol), Price: t.Tick, Qty: t.Lot})
}

// listingRecord is the Code of the events about a book.Listing.
const listingRecord = 1

// followListing reports a listing that the market has refused. The leader does not propose it
// again, and opens the market without the instrument.
func (l *Leader) followListing(c *book.Command, events []book.Event) {
	if l.editor != nil {
		l.editor.follow(events)
	}
	symbol, why := c.ClientID, "the cluster version in effect gives no reason"
	if c.Kind == book.RecordPart {
		i := slices.IndexFunc(events, func(e book.Event) bool { return e.Kind == book.RecordRefused && e.Code == listingRecord })
		if i < 0 {
			return
		}
		symbol, why = events[i].ClientID, events[i].Reason.String()
	}
	if _, listed := l.r.Market().InstrumentBySymbol(name(symbol)); l.active && !listed {
		l.refused = append(l.refused, symbol)
		l.r.Log.Error().Str("symbol", name(symbol)).Str("reason", why).
			Msg("an instrument cannot be listed, and the market opens without it; correct [[instruments]]")
	}
}

// toAdd is the configuration with the reference data that the leader adds by the older commands:
// without the instruments that the market has refused, and with none once records add it.
func (l *Leader) toAdd(cfg config.Config, m *book.Market) *config.Config {
	if m.Behaviour() >= book.ReferenceBehaviour {
		cfg.Instruments, cfg.Participants, cfg.FIXSessions, cfg.OUCHAccounts = nil, nil, nil, nil
	}
	cfg.Instruments = slices.DeleteFunc(slices.Clone(cfg.Instruments), func(i config.Instrument) bool {
		return slices.Contains(l.refused, book.MakeClientID(i.Symbol))
	})
	return &cfg
}
