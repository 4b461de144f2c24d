package web

import (
	"net/url"
	"strings"

	"exchange/internal/listing"
)

// product is one number of an instrument, under the names that the public routes give it.
type product struct {
	listing.Terms
	id, base, quote string
	number          uint16
	removed         bool
}

// products are all instruments at one revision of the directory. They never change.
type products struct {
	revision uint64
	byNumber []*product
	// byID has the newest number of each, under its id and under that in capitals.
	byID map[string]*product
}

func (g *Gateway) listed() *products {
	d := g.on.Directory
	all, revision := g.products.Load(), d.ListingRevision()
	if all != nil && all.revision == revision {
		return all
	}
	all = &products{revision, []*product{{}}, map[string]*product{}}
	for number := uint16(1); number != 0; number++ {
		terms, removed, known := d.Terms(number)
		if !known {
			break
		}
		p := &product{Terms: terms, number: number, removed: removed}
		first, second := terms.IDHalves(d.Currency())
		p.id = url.PathEscape(first) + "-" + url.PathEscape(second)
		p.base, p.quote = terms.Moves(d.Currency())
		all.byNumber = append(all.byNumber, p)
		if newest, _ := d.Instrument([]byte(terms.Name)); newest.Number != number {
			continue
		}
		for _, id := range [...]string{p.id, strings.ToUpper(p.id)} {
			if other := all.byID[id]; other == nil || !removed && (other.removed || other.id != id && id == p.id) {
				all.byID[id] = p
			}
		}
	}
	g.products.Store(all)
	return all
}

// product is that of a number which a released event has.
func (g *Gateway) product(number uint16) *product { return g.listed().byNumber[number] }

// named finds a product, also a removed one; nil: there is none. In cancels ccxt writes a slash for
// the dash.
func (all *products) named(id string) *product {
	id = strings.Replace(id, "/", "-", 1)
	if p := all.byID[id]; p != nil {
		return p
	}
	return all.byID[strings.ToUpper(id)]
}

// productNamed looks again behind a barrier before it finds none, as findKey does.
func (g *Gateway) productNamed(id string) *product {
	if p := g.listed().named(id); p != nil || id == "" || g.passBarrier() != nil {
		return p
	}
	return g.listed().named(id)
}

// productFilter takes the parameter product_id; nil: the request has none.
func (g *Gateway) productFilter(c *call) (*product, *refusal) {
	id, found := c.params.cut("product_id")
	p := g.productNamed(id)
	if found && p == nil {
		return nil, errProduct
	}
	return p, nil
}
