package admin

import (
	"slices"

	"exchange/book"
)

// changeAfterCloses is change for commands that end market hours. The closing calls are finished
// first, each by a command of its own: an auction that has to wait for other orders to end would
// otherwise lose its orders to the end of the day.
func changeAfterCloses(r Replica, commands func(*book.Market) ([]book.Command, error),
	reached func(*book.Market) bool) (*MarketAnswer, error) {
	var closing []uint16
	err := r.Propose(func(m *book.Market) (finishes []book.Command, _ error) {
		last, err := commands(m)
		for number := 1; err == nil && number <= m.NumInstruments(); number++ {
			if n := uint16(number); isClosing(m, n) {
				closing, finishes = append(closing, n), append(finishes, book.FinishClose(n))
			}
		}
		if len(finishes) == 0 {
			return last, err
		}
		return finishes, nil
	})
	if err != nil {
		return nil, err
	} else if len(closing) == 0 {
		return awaitMarket(r, "", reached)
	}
	if _, err := awaitMarket(r, "", func(m *book.Market) bool {
		return !slices.ContainsFunc(closing, func(number uint16) bool { return isClosing(m, number) })
	}); err != nil {
		return nil, err
	}
	return change(r, "", commands, reached)
}

// isClosing reports whether an instrument is in a closing call that book.FinishClose can end.
func isClosing(m *book.Market, number uint16) bool {
	if m.PhaseStatus(number).Phase != book.PhaseClosingCall {
		return false
	}
	listed, _ := m.InstrumentBySymbol(m.InstrumentEntry(number).Name)
	return listed == number && m.Phase() == book.StartOfMarketHours
}
