package web

import (
	"net/url"
	"strings"

	"exchange/internal/listing"
)

// product describes an instrument with the names that the API uses. An instrument gets a new number
// when its tick or lot size changes, so several products can have the same id.
type product struct {
	listing.Terms
	id, base, quote string
	number          uint16
	removed         bool
}

// products is an immutable snapshot of all instruments, taken at one revision of the directory.
type products struct {
	revision uint64
	byNumber []*product
	// byID maps a product id, and also its upper-case form, to the newest product with that id.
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

// product returns the product with the given instrument number. The number must come from an event
// or an order that may already be sent to clients, because only then is it sure to be listed.
func (g *Gateway) product(number uint16) *product { return g.listed().byNumber[number] }

// named returns the product with the given id, even if it was removed, or nil if there is none. It
// accepts a slash in place of the dash, because ccxt writes ids that way in cancels.
func (all *products) named(id string) *product {
	id = strings.Replace(id, "/", "-", 1)
	if p := all.byID[id]; p != nil {
		return p
	}
	return all.byID[strings.ToUpper(id)]
}

// productNamed returns the product with the given id, or nil. If the id is unknown, productNamed
// catches up with the leader and looks again, because the product may just have been listed.
func (g *Gateway) productNamed(id string) *product {
	if p := g.listed().named(id); p != nil || id == "" || g.passBarrier() != nil {
		return p
	}
	return g.listed().named(id)
}

// productFilter consumes the parameter product_id, and returns that product. It returns nil if the
// parameter is absent, and an error if the product is unknown.
func (g *Gateway) productFilter(c *call) (*product, *refusal) {
	id, found := c.params.cut("product_id")
	p := g.productNamed(id)
	if found && p == nil {
		return nil, errProduct
	}
	return p, nil
}
