package admin

import (
	"regexp"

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

// sampleFirm matches the participants of cluster.SampleMarket, which a demo without a market file
// runs. A market file may well have a FIRM1 of its own, so these names count only in a market that
// also has sampleMarketFirm.
var sampleFirm = regexp.MustCompile(`^(FIRM|OUTSIDE|OFOT|OFOUCH)\d+$`)

const sampleMarketFirm = "OFOT1"

// onlyDemoFirmsLackFunds also looks at removed participants, because they may have traded.
func onlyDemoFirmsLackFunds(m *book.Market) bool {
	for number := 1; number <= m.NumParticipants(); number++ {
		if !m.HasFunds(uint16(number)) && !isDemoFirm(m, uint16(number)) {
			return false
		}
	}
	return true
}

// isDemoFirm reports whether a participant has the name of a firm that a demo adds by itself.
func isDemoFirm(m *book.Market, participant uint16) bool {
	_, isSample := m.ParticipantByName(sampleMarketFirm)
	name := m.Participant(participant)
	return config.DemoFirm.MatchString(name) || (isSample && sampleFirm.MatchString(name))
}
