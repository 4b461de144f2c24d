package server

import (
	"errors"
	"strconv"
	"testing"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/state"
)

// An older program could write the command SetBounds, which sets the market's capacity, to the log
// after the first orders. A replay of such a log must fail if the tables are too small for those
// orders.
func TestReplayOfOrdersBeforeTheBounds(t *testing.T) {
	cfg := config.Default()
	cfg.Limits.Orders, cfg.Limits.ClientIDs = 100, 1000
	m := book.InitialMarket(cfg.BookLimits())
	journal := append(opening(&cfg, m), book.Command{Kind: book.Logon, Session: 1, InSeq: 1, Seconds: 30})
	for i := range journal {
		m.Apply(&journal[i], nil)
	}
	for n := range 30 {
		c := numberedOrder(n)
		c.Side, c.Session, c.Epoch, c.InSeq = book.Buy, 1, m.Session(1).Epoch, uint64(n+2)
		journal = append(journal, c)
	}
	journal = append(journal, book.Command{Kind: book.RaiseBehaviour, Code: 9}, cfg.BookLimits().Bounds().Command())

	for orders, refused := range map[int]bool{16: true, 29: true, 30: false, 100: false} {
		cfg.Limits.Orders = orders
		stored, err := state.LoadStored(&cfg, nil)
		for i := 0; i < len(journal) && err == nil; i++ {
			err = stored.Apply(journal[i].AppendTo([]byte{0}))
		}
		if refused != errors.Is(err, book.ErrTables) || !refused && err != nil {
			t.Errorf("limits.orders = %d: %v", orders, err)
		}
	}
}

func numberedOrder(n int) book.Command {
	return book.Command{Kind: book.Enter, Instrument: 1, Side: book.Side(n % 2), Type: book.Limit, TIF: book.Day,
		Price: 1000, Qty: 1, ClientID: clientID(strconv.Itoa(n))}
}
