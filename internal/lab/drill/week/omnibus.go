package week

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
)

// The REST customer is an omnibus participant. Each of her orders has one of these accounts.
var omnibusAccounts = []string{"eve", "max", `O'Neil, "Jo" <&>`}

// admitOmnibus must be called before her first order.
func (l *life) admitOmnibus(ctx context.Context) error {
	_, err := l.post(ctx, parseStep("participant/change omnibus=true name="+customerName))
	return err
}

// nextAccount returns the account of her next order.
func (l *life) nextAccount() string { return pick(l.customer.rng, omnibusAccounts...) }

// cancelAccount cancels the orders of one account while nobody trades. Exactly the open orders
// that were entered for that account must end.
func (l *life) cancelAccount(ctx context.Context) error {
	account := l.nextAccount()
	target := "/orders?account=" + url.QueryEscape(account)
	var before, after []item
	if _, err := l.balanced(ctx, http.MethodGet, "/orders", nil, &before); err != nil {
		return err
	}
	var own, others, left []string
	for _, o := range before {
		if l.customer.accounts[o.ID] == account {
			own = append(own, o.ID)
		} else {
			others = append(others, o.ID)
		}
	}
	l.compareList(ctx, target+"&", item.id, "the open orders of that account", own)
	_, cancelErr := l.balanced(ctx, http.MethodDelete, target, nil, new([]string))
	_, err := l.balanced(ctx, http.MethodGet, "/orders", nil, &after)
	for _, o := range after {
		left = append(left, o.ID)
	}
	l.agree(checkCancels, "the orders after the cancel of one account", left, "those of the other accounts", others)
	return errors.Join(cancelErr, err)
}

// compareAccounts compares one account's lists with her requests and with the exported trades.
func (l *life) compareAccounts(ctx context.Context, b books) {
	account := l.nextAccount()
	var fills []string
	for _, t := range b.trades {
		match := uint64(shares(t["trade_id"]))
		for _, side := range []string{"buy", "sell"} {
			if t[side+"_account"] == account && !slices.Contains(l.office.busted, match) {
				fills = append(fills, item{Trade: match, Side: side, Size: t["quantity"], Price: t["price"]}.fill())
			}
		}
		// An auction has no self-trade prevention.
		if t["buy_participant"] == customerName && t["buy_account"] == t["sell_account"] && t["symbol"] != l.venue.auctioned {
			l.incident(checkExport, "trade %d has the account %s on both sides", match, t["buy_account"])
		}
	}
	orders := slices.DeleteFunc(slices.Clone(l.customer.orders), func(id string) bool { return l.customer.accounts[id] != account })
	filter := "account=" + url.QueryEscape(account) + "&"
	l.compareList(ctx, "/orders?status=all&"+filter, item.id, "the orders of that account", orders)
	l.compareList(ctx, "/fills?"+filter, item.fill, "the exported trades of that account", fills)
}
