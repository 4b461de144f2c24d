package gateway

import (
	"testing"

	"exchange/book"
)

// A session that exists gets the settings of a changed configuration, once.
func TestSettingsOfASessionChange(t *testing.T) {
	cfg := testConfig()
	m := book.InitialMarket(book.Limits{Orders: 16, ClientIDs: 16, PriceNodes: 64, Instruments: 2, Participants: 4, Sessions: 8})
	apply := func(commands []book.Command) {
		for i := range commands {
			m.Apply(&commands[i], nil)
		}
	}
	apply([]book.Command{
		{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour()}, {Kind: book.AddParticipant, ClientID: book.MakeClientID("FIRM1")}, {Kind: book.AddParticipant, ClientID: book.MakeClientID("FIRM2")},
	})
	apply(cfg.MissingSessions(m, nil))
	if more := cfg.MissingSessions(m, nil); m.NumSessions() != 5 || len(more) != 0 {
		t.Fatalf("%d sessions, and %d are missing", m.NumSessions(), len(more))
	}
	cfg.FIXSessions[0].MayReset, cfg.FIXSessions[0].CancelOnDisconnect = false, true
	cfg.OUCHAccounts[0].CancelOnDisconnect = true
	apply(cfg.MissingSessions(m, nil))
	for _, name := range []string{cfg.FIXSessions[0].Name(), cfg.OUCHAccounts[0].Username} {
		number, _ := m.SessionByName(name)
		if flags := m.Session(number).Flags; flags != book.CancelOnDisconnect {
			t.Errorf("%s has the flags %b", name, flags)
		}
	}
	if more := cfg.MissingSessions(m, nil); m.NumSessions() != 5 || len(more) != 0 {
		t.Errorf("%d sessions, and %d are missing", m.NumSessions(), len(more))
	}
}
