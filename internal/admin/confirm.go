package admin

import (
	"cmp"
	"fmt"
	"net/url"
	"strings"

	"exchange/book"
	"exchange/internal/failure"
)

// A request needs a yes if it would destroy more than it names, or if it looks like a typing error
// that cannot be undone. The leader refuses it with failure.NeedsYes, and a command on a terminal
// then asks. A request such as cancel-orders or block names just what it ends, and is often urgent,
// so it needs no yes.

// YesKey is the parameter that confirms a request.
const YesKey = "yes"

// yesFor returns that parameter, with a text that says what it confirms.
func yesFor(what string) Parameter {
	return Parameter{Key: YesKey, Flag: "yes", Bool: true, Usage: "confirm " + what}
}

// confirmed returns the refusal of a request that needs a yes and has none. The argument why is the
// reason for the yes, or empty if none is needed.
func confirmed(request url.Values, why string) error {
	yes, err := trueOrFalse(cmp.Or(request.Get(YesKey), "false"))
	switch {
	case err != nil:
		return BadRequest{fmt.Errorf("%s: %w", YesKey, err)}
	case why != "" && !yes:
		return failure.NeedsYes(why)
	}
	return nil
}

// farPercent is how far from its trade's price a correction may be without a yes.
const farPercent = 10

// doubt says why a correction may be a typing error; empty: it looks right.
func (e *tradeEdit) doubt(tick int64) string {
	was, is := e.trade.Price*tick, e.record.Price
	if is == 0 || max(is-was, was-is) <= was*farPercent/100 {
		return ""
	}
	return fmt.Sprintf("trade %d was at %s, and %s is more than %d %% from that",
		e.trade.Match, e.result.Trade.Price, e.price, farPercent)
}

// confirmTransfer requires a yes for the first deposit of a currency, if that ends orders without
// cover. It also requires one for a transfer that ends trading on credit: a deposit says that
// trading is pre-funded, but a transfer may be only a rebate. creditDoubts has that and the other
// cases about credit.
func confirmTransfer(m *book.Market, t book.Transfer, request url.Values) error {
	const exempt = " (exempt those that trade on credit with exchange admin participant change NAME " +
		"--without-cover)"
	p, accounts := m.Preview(t), book.AccountsOf(m)
	var why []string
	if p.Orders > 0 {
		why = append(why, orders(int64(p.Orders))+" of participants without a deposit would end"+exempt)
	}
	if t.To != "" && p.Reason == book.NoReason && len(accounts.NewlyKept(t)) > 0 {
		why = append(why, fmt.Sprintf("nobody has deposited %s, but it would be kept in balances, "+
			"so that participants without a deposit could no longer trade in it", t.Currency))
	}
	if p.Reason == book.NotDeposited {
		why = append(why, beyondDeposits(m, t.Currency))
	}
	if p.Reason == book.NoReason || p.Reason == book.NotDeposited {
		why = append(why, creditDoubts(m, t)...)
	}
	return confirmed(request, strings.Join(why, ", and "))
}

// beyondDeposits says why a withdrawal of more than the deposits of its currency needs a yes.
func beyondDeposits(m *book.Market, currency string) string {
	return fmt.Sprintf("deposits less withdrawals are %v %s, and the rest of the balance "+
		"came from participants that are not pre-funded", supplyOf(m, currency).Deposited, currency)
}

// confirmEndOfDay requires a yes if orders are open that would outlive the day.
func confirmEndOfDay(r Replica, request url.Values) error {
	n := int64(0)
	count := func(o book.RestingOrder) bool {
		if o.TIF == book.GoodTillCancel || o.TIF == book.GoodTillDate {
			n++
		}
		return true
	}
	sides := func(m *book.Market) int { return 2 * m.NumInstruments() }
	err := reading(r).Pieces(sides, func(m *book.Market, i int) {
		number, side := uint16(1+i/2), book.Side(i%2)
		m.EachResting(number, side, count)
		for _, o := range m.HeldOrders(number, side, m.WaitingOrders(number, side, nil)) {
			count(o)
		}
	})
	why := ""
	if n > 0 {
		why = fmt.Sprintf("good-till orders are open, and %s would be cancelled "+
			"(exchange admin new-day keeps them)", orders(n))
	}
	return cmp.Or(err, confirmed(request, why))
}
