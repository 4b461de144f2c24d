package book

import "iter"

// Accounts reads a market's fees, its rule for cover, and the rows of its ledger.
type Accounts struct{ m *Market }

// AccountsOf returns those of a market. They follow the market as it goes on.
func AccountsOf(m *Market) Accounts { return Accounts{m} }

// Rows yields the rows that the last command has made, in their order. A row is valid until the
// next command, and must not be changed.
func (a Accounts) Rows() iter.Seq[*LedgerRow] { return a.m.ledger.rows.of(a.m.counters.index) }

// NewestRows yields a participant's rows whose Index is above after, the newest first; 0:
// everybody's. With transfers it leaves out the rows of trades. They are valid as those of Rows.
// Older rows need a replay of the log; after 0: there are none.
func (a Accounts) NewestRows(participant uint16, transfers bool) (rows iter.Seq[*LedgerRow], after uint64) {
	return a.m.ledger.rows.newest(participant, transfers)
}

// InUse reports whether any participant has had funds.
func (a Accounts) InUse() bool { return a.m.ledger.inUse() }

// Fees returns an instrument's fees, without a MarketCurrency.
func (a Accounts) Fees(instrument uint16) InstrumentFees {
	s := &a.m.venue.of[instrument].fees
	return InstrumentFees{Name: a.m.ref.Entries[instrument].Name, FeeRates: s.FeeRates,
		FeesTo: a.m.Participant(s.payee)}
}

// Terms returns the exceptions for a participant.
func (a Accounts) Terms(participant uint16) AccountTerms {
	return a.m.ledger.accounts[participant].terms
}

// Since returns the index of the command with which a participant got its name, or 0 if that was
// before TurnsBehaviour. It tells apart the persons that have had one name: each has a number of
// its own, and the newest has the highest index. It stays when the same customer comes back.
func (a Accounts) Since(participant uint16) uint64 { return a.m.ref.Participants[participant].Since }

// Rates returns the rates of an order that a participant enters now.
func (a Accounts) Rates(participant, instrument uint16) FeeRates {
	return a.m.ledger.accounts[participant].rates(&a.m.venue.of[instrument].fees)
}

// CoverRequired reports whether a CoverRule requires cover.
func (a Accounts) CoverRequired() bool { return a.m.ledger.coverRequired }

// TradesWithoutCover reports whether a participant can enter orders without cover, or has such
// orders.
func (a Accounts) TradesWithoutCover(participant uint16) bool {
	p := &a.m.ledger.accounts[participant]
	return !p.funded && (p.orders > 0 || !a.m.ref.Participants[participant].Retired && !a.m.ledger.lacksFunds(p))
}

// Unbacked lists the currencies whose balances exceed their deposits less withdrawals. Their
// Unfunded is negative by that much.
func (a Accounts) Unbacked() (all []Supply) {
	for _, s := range a.m.ledger.supplies {
		if s.Unfunded.IsNegative() {
			all = append(all, s)
		}
	}
	return all
}

// HighestRates returns the highest of a participant's rates in all listed instruments. Those
// without fees count with 0.
func (a Accounts) HighestRates(participant uint16) (highest FeeRates) {
	found := false
	for number := 1; number < len(a.m.venue.of); number++ {
		if a.m.ref.Instruments[number].Retired {
			continue
		}
		r := a.Rates(participant, uint16(number))
		if found {
			r = FeeRates{max(highest.Maker, r.Maker), max(highest.Taker, r.Taker)}
		}
		highest, found = r, true
	}
	return highest
}
