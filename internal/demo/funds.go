package demo

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/demo/market"
)

// equipTimeout bounds the repeats of a step, during which the leader may change.
const (
	equipTimeout = 5 * time.Second
	equipPause   = 100 * time.Millisecond
)

// equipFirms gives each firm its funds and then its key, so that no order comes before a deposit.
// It also adds the page's key. A demo that continues books nothing again. An error ends only the
// new market of a file: in one that continues, an operator may have removed a firm.
func (r *round) equipFirms() error {
	c := r.cluster
	goesOn := c.Lasts() || r.options.File == nil
	var first error
	try := func(what string, step func() error) {
		if first != nil && !goesOn {
			return
		}
		err := step()
		for until := time.Now().Add(equipTimeout); err != nil && first == nil && r.ctx.Err() == nil &&
			time.Now().Before(until); err = step() {
			time.Sleep(equipPause)
		}
		if err != nil {
			first = cmp.Or(first, fmt.Errorf("%s: %w", what, err))
		}
	}
	for _, firm := range r.market.Firms {
		for _, currency := range slices.Sorted(maps.Keys(firm.Funds)) {
			try("the funds of "+firm.Name, func() error {
				return c.Deposit(firm.Name, currency, market.Text(firm.Funds[currency]), depositID(firm.Name, currency))
			})
		}
		try("the key of "+firm.Name, func() error { return c.AddKey(c.KeyOf(firm.Name)) })
	}
	try("the key of the page", func() error { return c.AddKey(c.KeyOf(market.PageFirm)) })
	if first != nil && goesOn && r.ctx.Err() == nil {
		r.options.Notice("a firm with an API key lacks its key or some funds: " + first.Error())
		return nil
	}
	return first
}

var plainID = regexp.MustCompile(`^[\w.-]{1,40}$`)

// depositID is the same at each start.
func depositID(firm, currency string) string {
	if id := "demo-" + firm + "-" + currency; plainID.MatchString(id) {
		return id
	}
	return "demo-" + cluster.SeededPassword(firm, currency)
}
