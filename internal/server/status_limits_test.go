package server

import (
	"strings"
	"testing"
	"time"

	"exchange/book"

	"github.com/rs/zerolog"
)

func TestOneWarningComesBeforeAFirmIsRefused(t *testing.T) {
	m, firm := book.InitialMarket(book.Limits{Orders: 100, ClientIDs: 1000, PriceNodes: 100}), book.MakeClientID("FIRM")
	for _, c := range []book.Command{
		{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour()},
		{Kind: book.ListInstrument, ClientID: book.MakeClientID("ABC"), Price: 100, Qty: 1},
		{Kind: book.AddParticipant, ClientID: firm}, {Kind: book.AddSession, ClientID: firm, OrigID: firm},
		{Kind: book.SystemEvent, Code: book.StartOfMarketHours}, {Kind: book.Logon, Session: 1, InSeq: 1},
	} {
		m.Apply(&c, nil)
	}
	var text strings.Builder
	var watch limitWatch
	log := zerolog.New(&text)
	for n := range 50 {
		s := m.Session(1)
		m.Apply(&book.Command{Kind: book.Enter, Session: 1, Epoch: s.Epoch, InSeq: s.NextIn, Instrument: 1, Price: 1, Qty: 1,
			ClientID: book.ClientID{byte('A' + n)}}, nil)
		watch.update(m, int64(n)*int64(time.Second), &log)
	}
	const want = `"limit":"share of limits.orders","used":41,"most":50,"participant":"FIRM"`
	if got := text.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, want) {
		t.Errorf("the log has %s", got)
	}
}
