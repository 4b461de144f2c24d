package book

import (
	"slices"

	"exchange/book/internal/state"
)

// This file connects the ledger's credit with orders, the cluster version and snapshots.
// ledger_credit.go describes the rules.

// grantCredit is called when a participant has become exempt. If it was pre-funded, it keeps its
// balances, and its open orders no longer hold them.
func (m *Market) grantCredit(participant uint16) {
	w := &m.ledger.accounts[participant].wallet
	if !m.version.booksCredit() || !w.funded {
		return
	}
	w.funded = false
	for i := range w.balances {
		w.balances[i].Hold = Amount{}
	}
	m.ledger.allowDebts(participant, m.ledger.marketCurrency, m.counters.match)
}

// finishCredit makes a participant pre-funded if it has balances, and its credit has ended. Orders
// from that time have no holds, so it does nothing while any of them is open.
func (m *Market) finishCredit(participant uint16) {
	if a := &m.ledger.accounts[participant]; a.hasBalances && a.needsDeposit() && a.orders == 0 {
		a.funded = true
	}
}

// beginCredit is called when the cluster version begins to book credit. It marks the participants
// that may owe the debts without a name.
func (m *Market) beginCredit() {
	if !slices.ContainsFunc(m.ledger.supplies, func(s Supply) bool { return s.Unfunded.IsNegative() }) {
		return
	}
	for number := 1; number <= m.NumParticipants(); number++ {
		m.ledger.accounts[number].mayOwe = m.mayHaveTradedUnfunded(uint16(number))
	}
}

// mayHaveTradedUnfunded reports whether a participant may have traded without balances before
// cluster version 21. The market has no record of that, and the participant's credit may have ended
// since. So this includes all that are not pre-funded, and the exempt ones whose first deposit came
// after some trade, unless they have never had a session.
func (m *Market) mayHaveTradedUnfunded(participant uint16) bool {
	a := &m.ledger.accounts[participant]
	return len(m.sessions.Of(participant)) > 0 && (!a.funded || (a.terms.WithoutCover && a.since > 0))
}

// creditSection returns the snapshot section with the balances of the participants that are not
// pre-funded, and with the other state about credit. It must come after the section "funds". The
// state hash includes it.
func (m *Market) creditSection() state.Section {
	l := &m.ledger
	return state.Section{Name: "credit", Empty: !m.version.booksCredit() || !l.inUse(), Code: func(c *state.Codec) {
		for number := 1; number <= m.NumParticipants(); number++ {
			a := &l.accounts[number]
			hasCredit := a.creditFrom != 0
			c.Values(&a.mayOwe, &hasCredit)
			if hasCredit {
				c.Values(&a.creditFrom)
			}
			if hasCredit && !a.funded {
				l.codeBalances(c, &a.wallet)
			}
		}
		for number := 1; number < len(m.venue.of); number++ {
			if m.ref.Entries[number].Revision == 1 {
				c.Values(&m.venue.of[number].keptAfter)
			}
		}
	}}
}

// HasBalances reports whether the market keeps a participant's balances, because the participant is
// pre-funded or has traded on credit.
func (a Accounts) HasBalances(participant uint16) bool {
	return a.m.ledger.accounts[participant].hasBalances
}

// UsesCredit reports whether a participant trades on credit, and goes on to do so after a deposit.
func (a Accounts) UsesCredit(participant uint16) bool {
	return a.m.ledger.accounts[participant].usesCredit(a.m.version)
}

// UnnamedDebts returns the kept currencies with a negative Supply.Unfunded, if the participant may
// be one of those who owe it.
func (a Accounts) UnnamedDebts(participant uint16) []Supply {
	m := a.m
	mayOwe := m.ledger.accounts[participant].mayOwe
	if !m.version.booksCredit() {
		mayOwe = m.mayHaveTradedUnfunded(participant)
	}
	if !mayOwe {
		return nil
	}
	return slices.DeleteFunc(m.Supplies(), func(s Supply) bool {
		return !s.Unfunded.IsNegative() || !m.ledger.keeps(s.Currency)
	})
}
