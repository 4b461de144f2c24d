package admin

import (
	"exchange/book"
	"exchange/internal/config"
)

// Unbacked lists the currencies that need the alarm "not backed by deposits". The status, the
// metrics and the list of balances all take it from here. A test market needs no alarm, because its
// exempt traders stand for the world outside.
func Unbacked(m *book.Market, cfg *config.Config) []book.Supply {
	if cfg.TestMarket {
		return nil
	}
	return book.AccountsOf(m).Unbacked()
}
