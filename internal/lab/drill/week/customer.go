package week

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"exchange/internal/client/rest"
)

// customer trades over REST, behind a load balancer that sends each request to any replica.
type customer struct {
	rng      *rand.Rand
	key      rest.Key
	orders   []string          // the ids of those that were accepted
	accounts map[string]string // by the id of the order
	refusals []string          // of her orders in the present step
	polled   []string          // the ids of the ledger rows that her polls have brought
	cursor   string
	behind   bool // her last poll was refused
}

const customerName = "ANN"

// item has the fields that the drill reads of an order, a fill, a transfer or a ledger row.
type item struct {
	ID, Side, Price, Size string
	Product               string `json:"product_id"`
	Filled                string `json:"filled_size"`
	Trade                 uint64 `json:"trade_id"`
	Details               struct{ Reference string }
}

func (i item) id() string       { return i.ID }
func (i item) transfer() string { return i.Details.Reference }
func (i item) fill() string {
	return fmt.Sprint(i.Trade, " ", i.Side, " ", i.Size, " at ", price(units(i.Price)))
}

func (l *life) admitCustomer(ctx context.Context) error {
	said, err := l.post(ctx, parseStep("key/add max_rate=50000 participant="+customerName))
	return cmp.Or(err, json.Unmarshal(said, &l.customer.key), l.fund(ctx, customerName, l.currency),
		l.fund(ctx, customerName, busy[0].symbol), l.fund(ctx, customerName, busy[1].symbol))
}

// signed sends a request of the customer to a replica.
func (l *life) signed(ctx context.Context, replica int, method, target string, body []byte, into any) (http.Header, error) {
	said, header, err := l.call(ctx, l.publicPort(replica), method, target,
		l.customer.key.Headers(l.now(), method, target, string(body)), body)
	return header, cmp.Or(err, json.Unmarshal(said, into))
}

// balanced sends a request of the customer until any replica answers it.
func (l *life) balanced(ctx context.Context, method, target string, body []byte, into any) (header http.Header, err error) {
	err = l.anyReplica(ctx, l.customer.rng.IntN(l.o.Cluster.Replicas), func(replica int) (err error) {
		header, err = l.signed(ctx, replica, method, target, body, into)
		return err
	})
	return header, err
}

// shop enters an order, and repeats the request.
func (l *life) shop(ctx context.Context) error {
	c := &l.customer
	in := pick(c.rng, busy...)
	account := l.nextAccount()
	body, _ := json.Marshal(rest.NewOrder{
		ProductID: in.symbol + "-" + l.currency, Side: pick(c.rng, "buy", "sell"), ClientOID: fmt.Sprint("c", c.rng.Uint64()),
		Size: fmt.Sprint(in.lot * int64(1+c.rng.IntN(80))), Price: price(in.mid + in.tick*int64(c.rng.IntN(13)-6)),
		Account: account,
	})
	var first, second item
	_, err := l.balanced(ctx, http.MethodPost, "/orders", body, &first)
	if errors.As(err, new(refusal)) {
		c.refusals = append(c.refusals, err.Error())
		return nil
	} else if err != nil {
		return err
	}
	c.orders = append(c.orders, first.ID)
	c.accounts[first.ID] = account
	if _, err := l.balanced(ctx, http.MethodPost, "/orders", body, &second); second.ID != first.ID {
		l.incident(checkTwice, "REST order %s was repeated, and the answer has the id %q and the error %v", first.ID, second.ID, err)
	}
	return nil
}

// judgeCustomer judges the reasons for which her orders were refused since the last call.
func (l *life) judgeCustomer(excuses string) {
	for _, why := range l.customer.refusals {
		if !excused(strings.ReplaceAll(why, "Cancel only mode", "halted or closed"), excuses) {
			l.incident(checkAnswers, "an order of %s was refused without cause: %s", customerName, why)
		}
	}
	l.customer.refusals = nil
}

func (l *life) ledgerPath() string { return "/accounts/" + l.currency + "/ledger?" }

// poll reads her transfers at each replica, and asks for the new rows of her ledger.
func (l *life) poll(ctx context.Context) error {
	var booked []string
	for i, m := range l.moved {
		if m.from == customerName || m.to == customerName {
			booked = append(booked, fmt.Sprint("M", i+1))
		}
	}
	l.compareList(ctx, "/transfers?", item.transfer, "the cashier's bookings", booked)
	c, target := &l.customer, l.ledgerPath()+"limit=1000"
	if c.cursor != "" {
		target += "&before=" + url.QueryEscape(c.cursor)
	}
	var page []item
	header, err := l.balanced(ctx, http.MethodGet, target, nil, &page)
	c.behind = errors.As(err, new(refusal))
	if c.behind {
		l.incident(checkResumed, "a poll for new ledger rows was refused: %v", err)
		return nil
	}
	for _, row := range page {
		c.polled = append(c.polled, row.ID)
	}
	c.cursor = cmp.Or(header.Get("CB-BEFORE"), c.cursor)
	return err
}

// compareList pages through a list at each replica. Most programs stop at the first page that is
// shorter than its limit, so such a page must be the last one.
func (l *life) compareList(ctx context.Context, path string, name func(item) string, other string, want []string) {
	for _, id := range l.serving() {
		view := fmt.Sprintf("%s at replica %d", strings.TrimRight(path, "?&"), id)
		limit := 10 + len(want)/4 + l.customer.rng.IntN(10)
		var has []string
		if l.available(ctx, checkLists, view, func() error {
			has = nil
			for after, last := "", limit; len(has) <= len(want); {
				var page []item
				header, err := l.signed(ctx, id, http.MethodGet, fmt.Sprint(path, "limit=", limit, after), nil, &page)
				if err != nil || len(page) == 0 {
					return err
				}
				if last < limit {
					l.incident(checkLists, "%s: a page has %d items for the limit %d, but more follow", view, last, limit)
				}
				for _, i := range page {
					has = append(has, name(i))
				}
				after, last = "&after="+url.QueryEscape(header.Get("CB-AFTER")), len(page)
			}
			return nil
		}) {
			l.agree(checkLists, view, has, other, want)
		}
	}
}

// compareLists compares her lists with the exports.
func (l *life) compareLists(ctx context.Context, b books) {
	var fills, rows []string
	for _, t := range b.trades {
		match := uint64(shares(t["trade_id"]))
		for _, side := range []string{"buy", "sell"} {
			if t[side+"_participant"] == customerName && !slices.Contains(l.office.busted, match) {
				fills = append(fills, item{Trade: match, Side: side, Size: t["quantity"], Price: t["price"]}.fill())
			}
		}
	}
	for _, r := range b.ledger {
		if r["participant"] == customerName && r["currency"] == l.currency && r["id"] != "" {
			rows = append(rows, r["id"])
		}
	}
	l.compareList(ctx, "/orders?status=all&", item.id, "the answers to her orders", l.customer.orders)
	l.compareList(ctx, "/fills?", item.fill, "the exported trades", fills)
	l.compareList(ctx, l.ledgerPath(), item.id, "the exported ledger", rows)
	if !l.customer.behind {
		l.agree(checkResumed, "the polled ledger", l.customer.polled, "the exported ledger", rows)
	}
}

// openOverREST returns her open orders.
func (l *life) openOverREST(ctx context.Context) (map[level]int64, error) {
	var orders []item
	_, err := l.balanced(ctx, http.MethodGet, "/orders", nil, &orders)
	open := map[level]int64{}
	for _, o := range orders {
		symbol, _, _ := strings.Cut(o.Product, "-")
		open[level{symbol, map[string]byte{"buy": buy, "sell": sell}[o.Side], units(o.Price)}] += shares(o.Size) - shares(o.Filled)
	}
	return open, err
}

// serving lists the replicas that answer her.
func (l *life) serving() []int {
	if l.cluster.Base().Gateway.ServesAll() {
		return l.running()
	}
	return []int{l.cluster.Describe().Leader}
}
