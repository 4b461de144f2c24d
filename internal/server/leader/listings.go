package leader

import (
	"slices"

	"exchange/book"
	"exchange/internal/config"
)

// appendListing appends the commands that list an instrument. It uses a book.Listing if the cluster
// version supports that and the instrument fits into one. Otherwise it uses the older command
// ListInstrument. It appends nothing for an instrument that has settings besides a short symbol, a
// tick and a lot, because those need the cluster version book.ReferenceVersion.
func appendListing(q []book.Command, m *book.Market, i config.Instrument) []book.Command {
	t, err := i.Terms()
	if err == nil && !t.Plain() {
		return q // its settings need cluster version 12 (book.ReferenceVersion)
	} else if err != nil {
		t.Tick = 1 // the settings are invalid: propose a lot of 0, so that the market refuses the listing
	}
	if q, err := m.AppendRecord(q, book.Listing{Symbol: i.Symbol, Tick: t.Tick, Lot: t.Lot}, 0); err == nil {
		return q
	}
	return append(q, book.Command{Kind: book.ListInstrument, ClientID: book.MakeClientID(i.Symbol),
		Price: t.Tick, Qty: t.Lot})
}

// listingRecord is the value of Event.Code in the events of a book.Listing record.
const listingRecord = 1

// followListing is called for each applied ListInstrument, and for each applied part of a
// book.Record. It passes the events to the open Editor, if there is one. It also logs a listing
// that the market has refused. The leader does not propose that listing again, and opens the market
// without the instrument.
func (l *Leader) followListing(c *book.Command, events []book.Event) {
	if l.editor != nil {
		l.editor.follow(events)
	}
	symbol, why := c.ClientID, "the cluster version in effect gives no reason"
	if c.Kind == book.RecordPart {
		i := slices.IndexFunc(events, func(e book.Event) bool {
			return e.Kind == book.RecordRefused && e.Code == listingRecord
		})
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

// toAdd returns a copy of cfg with only the reference data that AppendStart has to add. It leaves
// out the instruments that the market has refused. From cluster version book.ReferenceVersion on
// it leaves out all instruments, participants, sessions and accounts, because the leader then
// proposes them separately, each as a book.Record.
func (l *Leader) toAdd(cfg config.Config, m *book.Market) *config.Config {
	if m.ClusterVersion() >= book.ReferenceVersion {
		cfg.Instruments, cfg.Participants, cfg.FIXSessions, cfg.OUCHAccounts = nil, nil, nil, nil
	}
	cfg.Instruments = slices.DeleteFunc(slices.Clone(cfg.Instruments), func(i config.Instrument) bool {
		return slices.Contains(l.refused, book.MakeClientID(i.Symbol))
	})
	return &cfg
}
