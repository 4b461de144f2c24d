package web

import (
	"cmp"
	"errors"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"exchange/book"
	"exchange/internal/ledger"

	"github.com/valyala/fasthttp"
)

// usualRows is the limit of a list of the ledger that names none.
const usualRows = 100

// missingHeader says why a page of the ledger may lack older rows.
const missingHeader = "Ledger-Missing"

// belowAccount moves the end of a path like /accounts/{id}/ledger from the id to the path.
func belowAccount(path, id string) (_, _ string) {
	if account, list, found := strings.Cut(id, "/"); found && path == "/accounts/{id}" && routes[path+"/"+list] != nil {
		return path + "/" + list, account
	}
	return path, id
}

// transferTypes are the values of a transfer's type, with the kind and the sign of its rows.
var transferTypes = map[string]struct {
	kind book.LedgerKind
	sign int
}{
	"deposit": {book.LedgerDeposit, 1}, "withdraw": {book.LedgerWithdrawal, -1},
	"internal_deposit": {book.LedgerTransfer, 1}, "internal_withdraw": {book.LedgerTransfer, -1},
}

func transferTypeOf(r *ledger.Row) string {
	for name, t := range transferTypes {
		if t.kind == r.Kind && r.Amount.IsNegative() == (t.sign < 0) {
			return name
		}
	}
	return ""
}

func (g *Gateway) listLedger(dst []byte, c *call) ([]byte, *refusal) {
	return g.listRows(dst, c, ledger.Query{}, g.appendLedgerEntry)
}

// listTransfers lists those of an account, or without one those of all the participant's accounts.
func (g *Gateway) listTransfers(dst []byte, c *call) ([]byte, *refusal) {
	word := c.params.take("type")
	t, known := transferTypes[word]
	if !known && word != "" {
		return dst, invalid("type must be deposit, withdraw, internal_deposit or internal_withdraw")
	}
	return g.listRows(dst, c, ledger.Query{Transfers: true, Kind: t.kind, Sign: t.sign}, appendTransfer)
}

// listRows completes a query with the request's parameters and account, and answers it.
func (g *Gateway) listRows(dst []byte, c *call, q ledger.Query, appendRow func([]byte, *ledger.Row) []byte) ([]byte,
	*refusal) {
	if bad := readRowQuery(&c.params, &q); bad != nil {
		return dst, bad
	}
	q.Oldest = q.Oldest || q.From != 0 && q.High == ledger.ID{} && fromCCXT(c.http) // see ccxt.go
	all, bad := g.balances(c) // it refuses further parameters, and catches up
	if bad != nil {
		return dst, bad
	}
	if q.Participant = c.key.Participant; c.id != "" {
		at := slices.IndexFunc(all, func(b book.Balance) bool { return c.namesAccount(b.Currency) })
		if at < 0 {
			return dst, errNotFound
		}
		q.Currency = all[at].Currency
	}
	page, err := g.on.Ledger.List(func(f func(*book.Market)) error {
		if bad = g.readPiece(c, f); bad != nil {
			return errors.New(bad.message)
		}
		return nil
	}, q)
	switch {
	case errors.Is(err, ledger.ErrReading):
		return dst, refuse(fasthttp.StatusServiceUnavailable, "%v", err)
	case err != nil: // its text may have paths of this host
		return dst, cmp.Or(bad, refuse(fasthttp.StatusServiceUnavailable,
			"this replica cannot read its records: try another replica"))
	case page.Missing != "" && (q.From != 0 || q.Oldest):
		return dst, invalid("%s: ask for a later time, or ask the exchange for a statement", page.Missing)
	case page.Missing != "":
		c.http.Response.Header.Set(missingHeader, page.Missing)
	}
	if n := len(page.Rows); n > 0 {
		c.http.Response.Header.Set("CB-BEFORE", ledger.IDOf(&page.Rows[0].LedgerRow).String())
		c.http.Response.Header.Set("CB-AFTER", ledger.IDOf(&page.Rows[n-1].LedgerRow).String())
	}
	return appendArray(dst, page.Rows, appendRow), nil
}

// readRowQuery takes the parameters that all lists of the ledger have.
func readRowQuery(p *params, q *ledger.Query) *refusal {
	p.dropUnset("limit", "before", "after", "start_date", "end_date")
	if q.Limit, _ = strconv.Atoi(cmp.Or(p.take("limit"), strconv.Itoa(usualRows))); q.Limit < 1 || q.Limit > maxPage {
		return invalid("limit must be a number from 1 to %d", maxPage)
	}
	for name, id := range map[string]*ledger.ID{"before": &q.Low, "after": &q.High} {
		if text := p.take(name); text != "" {
			var valid bool
			if *id, valid = ledger.ParseID(text); !valid {
				return invalid("before and after must be values of the headers CB-BEFORE and CB-AFTER")
			}
		}
	}
	q.Oldest = q.Low != ledger.ID{}
	const ms = int64(time.Millisecond)
	for name, at := range map[string]*int64{"start_date": &q.From, "end_date": &q.To} {
		text := p.take(name)
		if ns, valid := parseTime(text); valid {
			*at = max(min(ns, math.MaxInt64-ms), ms) / ms * ms
		} else if text != "" {
			return invalid("%s must be a time like 2026-03-09T14:30:00.000Z", name)
		}
	}
	if q.To != 0 { // the millisecond of end_date is included
		q.To += ms
	}
	return nil
}

// openRow begins an object with what ledger entries and transfers have alike.
func openRow(dst []byte, id string, r *ledger.Row) object {
	o := object{b: append(append(dst, `{"id":`...), quoted(id)...)}
	o.text("account_id", accountID(r.Owner, r.Currency))
	o.text("currency", url.PathEscape(r.Currency))
	o.time("created_at", r.Time)
	return o
}

// details begins the object under that key.
func (o *object) details(firstKey, value string) {
	o.b = append(append(o.key("details"), `{"`+firstKey+`":`...), quoted(value)...)
}

func (g *Gateway) appendLedgerEntry(dst []byte, r *ledger.Row) []byte {
	o := openRow(dst, ledger.IDOf(&r.LedgerRow).String(), r)
	o.text("amount", r.Amount.String())
	o.text("balance", r.Balance.String())
	o.text("kind", r.Kind.String())
	switch {
	case r.Match == 0:
		o.text("type", "transfer")
		o.details("transfer_id", transferUUID(r.TransferID))
		o.text("reference", r.TransferID)
		o.text("transfer_type", transferTypeOf(r))
		return append(o.close(), '}')
	case r.Kind != book.LedgerFee:
		o.text("type", "match")
	case r.OrderID != 0 && r.Amount.IsNegative() == r.Cancel:
		o.text("type", "rebate")
	default:
		o.text("type", "fee")
	}
	o.details("trade_id", strconv.FormatUint(r.Match, 10))
	if o.text("product_id", g.product(r.Instrument).id); r.OrderID != 0 {
		o.id("order_id", r.OrderID)
	}
	return append(o.close(), '}')
}

func appendTransfer(dst []byte, r *ledger.Row) []byte {
	o := openRow(dst, transferUUID(r.TransferID), r)
	o.b = append(o.key("user_id"), quoted(r.Owner)...)
	o.text("type", transferTypeOf(r))
	o.text("amount", strings.TrimPrefix(r.Amount.String(), "-"))
	o.time("completed_at", r.Time)
	o.time("processed_at", r.Time)
	o.b = append(o.key("canceled_at"), "null"...)
	o.details("ledger_id", ledger.IDOf(&r.LedgerRow).String())
	if o.text("reference", r.TransferID); r.Other != "" {
		o.b = append(o.key("counterparty"), quoted(r.Other)...)
	}
	return append(o.close(), '}')
}
