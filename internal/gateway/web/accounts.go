package web

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"exchange/book"
)

// balances returns the participant's balance in each currency that it holds or can trade, sorted by
// currency.
func (g *Gateway) balances(c *call) (all []book.Balance, bad *refusal) {
	bad = g.catchUp(c.login)
	if bad != nil {
		return nil, bad
	}
	bad = g.read(func(m *book.Market) { all = m.Balances(m.Session(c.session).Participant) })
	byName := map[string]book.Balance{}
	for currency, listed := range g.listed().traded {
		if listed {
			byName[currency] = book.Balance{Currency: currency}
		}
	}
	for _, b := range all {
		byName[b.Currency] = b
	}
	return slices.SortedFunc(maps.Values(byName), func(a, b book.Balance) int { return cmp.Compare(a.Currency, b.Currency) }), bad
}

// appendAccount appends a balance as a JSON account. It escapes the currency's name in the same way
// as the market data routes.
func appendAccount(dst []byte, b *book.Balance, c *call) []byte {
	return fmt.Appendf(dst,
		`{"id":"%s","currency":"%s","balance":"%v","hold":"%v","available":"%v","profile_id":"%s","trading_enabled":%t,`+
			`"user_id":%s}`,
		accountID(c.key.Participant, b.Currency), url.PathEscape(b.Currency), b.Total, b.Hold, b.Available(),
		profileID(c.key.Participant), c.key.Trade, appendQuoted(nil, c.key.Participant))
}

func (g *Gateway) listAccounts(dst []byte, c *call) ([]byte, *refusal) {
	if bad := c.params.refuseUnknown(); bad != nil {
		return dst, bad
	}
	all, bad := g.balances(c)
	return appendArray(dst, all, func(dst []byte, b *book.Balance) []byte { return appendAccount(dst, b, c) }), bad
}

func (g *Gateway) getAccount(dst []byte, c *call) ([]byte, *refusal) {
	if bad := g.checkIgnored(c); bad != nil {
		return dst, bad
	}
	if bad := g.catchUp(c.login); bad != nil {
		return dst, bad
	}
	currency, bad := g.currencyOfAccount(c)
	if bad == errNotFound && strings.Contains(c.id, "/") {
		return dst, refuse(errNotFound.status, "not found: this route is not offered; /openapi.json lists all")
	} else if bad != nil {
		return dst, bad
	}
	var b book.Balance
	bad = g.read(func(m *book.Market) { b = book.AccountsOf(m).Balance(m.Session(c.session).Participant, currency) })
	if bad != nil || b == (book.Balance{Currency: currency}) && !g.listed().traded[currency] {
		return dst, cmp.Or(bad, errNotFound)
	}
	return appendAccount(dst, &b, c), nil
}

// currencyOfAccount returns the currency of the account in the request's path. It also considers
// the currencies of removed instruments, whose ledger rows remain after the balance is gone.
func (g *Gateway) currencyOfAccount(c *call) (string, *refusal) {
	all := g.listed()
	if currency, found := g.accountAmong(all, c); found {
		return currency, nil
	}
	// The market's currency can be deposited before any product has it.
	var balances []book.Balance
	if bad := g.read(func(m *book.Market) { balances = m.Balances(m.Session(c.session).Participant) }); bad != nil {
		return "", bad
	}
	for _, b := range balances {
		if !all.hasCurrency(b.Currency) && c.namesAccount(b.Currency) {
			return b.Currency, nil
		}
	}
	return "", errNotFound
}
