package server

import (
	"slices"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/server/leader"
)

// opening returns the commands that open a market with the instruments, participants and sessions
// of cfg. They are valid under every cluster version, so that a test can build old data too.
func opening(cfg *config.Config, m *book.Market) []book.Command {
	start, id := leader.AppendStart(cfg, m, nil), book.MakeClientID
	if m.Phase() != 0 {
		return start
	}
	var entries []book.Command
	for _, i := range cfg.Instruments {
		t, _ := i.Terms()
		entries = append(entries, book.Command{Kind: book.ListInstrument, ClientID: id(i.Symbol), Price: t.Tick, Qty: t.Lot})
	}
	for _, name := range cfg.Participants {
		entries = append(entries, book.Command{Kind: book.AddParticipant, ClientID: id(name)})
	}
	for _, s := range cfg.FIXSessions {
		entries = append(entries, book.Command{Kind: book.AddSession, ClientID: id(s.Name()), OrigID: id(s.Participant),
			Protocol: book.FIX, Flags: s.Flags()})
	}
	for _, a := range cfg.OUCHAccounts {
		entries = append(entries, book.Command{Kind: book.AddSession, ClientID: id(a.Username), OrigID: id(a.Participant),
			Protocol: book.OUCH, Flags: a.Flags()})
	}
	return slices.Insert(start, 1, entries...) // after Start of Messages
}
