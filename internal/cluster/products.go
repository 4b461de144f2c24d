package cluster

import (
	"errors"
	"net/url"
	"sync"
	"time"

	"exchange/book"
)

// Listed is what a client of ITCH or OUCH has to know of an instrument.
type Listed struct {
	Symbol, FeedSymbol string
	Decimals           book.Decimals
}

// product is an element of /products. Shares have no Symbol there: it is their Base, or their ID.
type product struct {
	ID               string `json:"id"`
	Base             string `json:"base_currency"`
	Symbol           string `json:"symbol"`
	FeedSymbol       string `json:"feed_symbol"`
	PriceDecimals    int    `json:"price_decimals"`
	QuantityDecimals int    `json:"quantity_decimals"`
}

// productsLast is how long an answer is used.
const productsLast = 2 * time.Second

// Products finds the instruments that a running cluster lists now, which its file may lack. Any
// goroutine may use it.
type Products struct {
	addresses []string

	mu    sync.Mutex
	asked time.Time
	all   []product
	err   error
}

// Products asks the replicas of the file.
func (f *File) Products() *Products { return &Products{addresses: f.Addresses(Replica.HTTPAddress)} }

// Find takes a symbol or a feed symbol. The error says that no replica has ever answered.
func (p *Products) Find(symbol string) (l Listed, found bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.asked) > productsLast {
		p.ask()
	}
	escaped := url.PathEscape(symbol)
	for _, q := range p.all {
		switch d := book.MakeDecimals(q.PriceDecimals, q.QuantityDecimals); {
		case q.Symbol == "" && (q.ID == escaped || q.Base == escaped):
			l, found = Listed{symbol, symbol, 0}, true
		case q.Symbol != "" && (q.Symbol == symbol || q.FeedSymbol == symbol) && d.Valid():
			return Listed{q.Symbol, q.FeedSymbol, d}, true, nil
		}
	}
	if p.all == nil {
		return l, false, p.err
	}
	return l, found, nil
}

// ask keeps the last answer if there is no new one.
func (p *Products) ask() {
	p.err = errors.New("no replica has a port http")
	for _, at := range p.addresses {
		var all []product
		if p.err = get(at, "/products", queryTimeout, &all); p.err == nil {
			p.all = all
			break
		}
	}
	p.asked = time.Now()
}
