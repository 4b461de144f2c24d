package demo

import (
	"fmt"

	"exchange/book"
	"exchange/internal/demo/market"
)

// visitorInstruments is how many instruments the visitor can sell from the start. Each one takes a
// deposit, and a market with thousands must not start slowly.
const visitorInstruments = 32

// visitor returns the firm of the demo's page, with the funds that are booked for it already.
func (r *round) visitor() market.Firm {
	firm := market.Firm{Name: market.PageFirm, Funds: map[string]any{}}
	for currency, amount := range r.market.Record.Member(firm.Name).Funds {
		firm.Funds[currency] = amount
	}
	return firm
}

// fundVisitor gives the firm of the demo's page money for every instrument, and something to sell.
// It deposits each currency once in the life of a market.
func (r *round) fundVisitor() error {
	firm, member := r.visitor(), r.market.Record.Member(market.PageFirm)
	if !r.opening.hasFirm(firm.Name, member) {
		return nil
	}
	for currency, amount := range r.visitorFunds() {
		if firm.Funds[currency] == nil {
			firm.Funds[currency] = amount
		}
	}
	// A market from an older program may have open orders of the firm, which prevent a first
	// deposit. That market must still start.
	if err := r.bookFunds(firm, member); err != nil && r.ctx.Err() == nil {
		r.options.Notice(fmt.Sprintf("%s has not got its funds: %v; the next start tries again", firm.Name, err))
	}
	return r.saveRecord()
}

// visitorFunds returns the visitor's opening funds for the listed instruments, by currency.
func (r *round) visitorFunds() map[string]string {
	funds := map[string]string{}
	for i, in := range r.opening.instruments {
		terms, _ := in.Terms() // The market has accepted them.
		base, quote := terms.Moves(r.cluster.Base().Web.Quote)
		funds[quote] = botMoney
		if i >= visitorInstruments || funds[base] != "" {
			continue
		}
		funds[base] = botShares
		if _, _, isPair := book.SplitPair(in.Symbol); isPair {
			funds[base] = botCoins
		}
	}
	return funds
}
