package week

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// csvRow is a row of an export, by the names of its columns.
type csvRow map[string]string

type account struct{ firm, currency string }

// books are all that is known of the week's money. Amounts are in 1/10,000.
type books struct {
	currency       string
	moved          []movement
	trades, ledger []csvRow
	// shown are the balances of exchange admin balances.
	shown map[account]int64
}

// judge rebuilds every balance twice: from the ledger's rows, and from the movements and the trades
// with the drill's own arithmetic for fees. Both must give what the cluster shows.
func (b *books) judge() (findings []string) {
	byRows, findings := b.followRows()
	byTrades := b.followTrades()
	all := maps.Clone(b.shown)
	maps.Copy(all, byRows)
	maps.Copy(all, byTrades)
	for a := range all {
		if byRows[a] != b.shown[a] || byTrades[a] != b.shown[a] {
			findings = append(findings, fmt.Sprintf("%s has %s %s; the ledger gives %s, and its transfers, trades and fees give %s",
				a.firm, price(b.shown[a]), a.currency, price(byRows[a]), price(byTrades[a])))
		}
	}
	slices.Sort(findings)
	return findings
}

func (b *books) followRows() (balances map[account]int64, findings []string) {
	balances = map[account]int64{}
	ids, opened, day := map[string]bool{}, map[account]bool{}, ""
	for _, r := range b.ledger {
		a := account{r["participant"], r["currency"]}
		if r["feed_session"] != day {
			day, opened = r["feed_session"], map[account]bool{}
		}
		if r["kind"] != "opening" && (ids[r["id"]] || !opened[a] && balances[a] != 0) {
			findings = append(findings, fmt.Sprintf("row %s is there twice, or its day lacks the opening balance",
				r["id"]))
		}
		ids[r["id"]], opened[a] = true, true
		balances[a] += amount(r["amount"])
		if balances[a] != amount(r["balance"]) {
			findings = append(findings, fmt.Sprintf("row %q of %s has the balance %s, but the rows up to it give %s",
				r["id"], day, r["balance"], price(balances[a])))
		}
	}
	return balances, findings
}

func (b *books) followTrades() map[account]int64 {
	balances := map[account]int64{}
	move := func(m movement) {
		balances[account{m.from, m.currency}] -= m.amount
		balances[account{m.to, m.currency}] += m.amount
	}
	for _, m := range b.moved {
		move(m)
	}
	aggressors := map[string]string{} // by trade id
	for _, t := range b.trades {
		if t["event"] != "cancel" {
			aggressors[t["trade_id"]] = t["aggressor"] + aggressors[t["corrects"]]
		}
		buyer, seller, value := t["buy_participant"], t["sell_participant"], amount(t["value"])
		move(movement{seller, buyer, t["symbol"], amount(t["quantity"])})
		move(movement{buyer, seller, b.currency, value})
		for _, side := range []string{"buy", "sell"} {
			firm := t[side+"_participant"]
			taker := cmp.Or(aggressors[t["trade_id"]], side) == side // In an auction, both sides are.
			move(movement{firm, house, b.currency, feeOf(firm, taker, value)})
		}
	}
	maps.DeleteFunc(balances, func(a account, _ int64) bool { return a.firm == "" })
	return balances
}

// feeOf rounds in the venue's favour. The negative value of a cancel gives the fee back.
func feeOf(firm string, taker bool, value int64) int64 {
	switch {
	case value < 0:
		return -feeOf(firm, taker, -value)
	case taker:
		return (value*takerFee + 999_999) / 1e6
	case firm == firms[0]:
		return value * rebate / 1e6
	}
	return (value*makerFee + 999_999) / 1e6
}
