package admin

import (
	"exchange/book"
	"exchange/internal/config"
)

// Unbacked lists the currencies that need the alarm "not backed by deposits". The status, the
// metrics and the list of balances all take it from here.
//
// In a test market, the demo's flows and traders stand for the world outside, and whatever a firm
// buys from them was never deposited. That needs no alarm, as long as every other participant has
// funds. A real venue always gets the alarm, whatever its participants are called.
func Unbacked(m *book.Market, cfg *config.Config) []book.Supply {
	all := book.AccountsOf(m).Unbacked()
	if len(all) > 0 && cfg.TestMarket && onlyDemoFirmsLackFunds(m) {
		return nil
	}
	return all
}

func onlyDemoFirmsLackFunds(m *book.Market) bool {
	for number := 1; number <= m.NumParticipants(); number++ {
		if !m.HasFunds(uint16(number)) && !config.DemoFirm.MatchString(m.Participant(uint16(number))) {
			return false
		}
	}
	return true
}
