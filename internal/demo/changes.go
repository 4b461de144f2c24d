package demo

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/demo/market"
	"exchange/internal/reference"
)

// changes brings the edits of a market file into a market that continues:
//
//  1. plan: read the state, and merge the file into it (merge.go);
//  2. check: refuse what would take money from a firm, or give it to another;
//  3. apply: have the leader check the result as a whole, and then make the changes.
//
// The funds and the keys follow in funds.go. Nothing that a firm has is changed before all checks
// have passed.
type changes struct {
	*round
	merge
	// appliedInstruments are those of merge.applied.
	appliedInstruments []config.Instrument
	next               *reference.Data
	balances           []admin.Balance
	// The firms that the file has got for the first time, has got back, and has lost.
	joining, returning, leaving []string
}

// followFile makes the market agree with the file. A new market does so from its start. The sample
// market counts as a file, which a newer program may have edited.
func (r *round) followFile() (err error) {
	r.wanted, _, err = parseExport(string(reference.OfConfig(r.cluster.Base()).Export()))
	if err != nil || !r.cluster.Continues() {
		r.market.Record.NoteApplied(r.cluster.Base())
		return err
	}
	c, err := r.plan()
	if err != nil {
		return err
	}
	err = cmp.Or(c.checkJoining(), c.checkFunds(), c.checkHoldings(), c.checkDecimals())
	if err != nil {
		return c.refusal(err)
	}
	return c.apply()
}

func (c *changes) refusal(why error) error {
	return fmt.Errorf("the market in %s cannot continue with %s, and stays as it was: %w", c.cluster.Dir(),
		c.source(), why)
}

func (c *changes) source() string { return cmp.Or(c.options.MarketFile, "the sample market") }

// plan takes step 1.
func (r *round) plan() (*changes, error) {
	r.awaitNewestRules()
	r.finishBookings()
	now, err := r.readState()
	if err == nil {
		err = r.readOlderFirms(now)
	}
	if err != nil {
		return nil, err
	}
	c := &changes{round: r, merge: merge{wanted: r.wanted, now: now, record: r.market.Record,
		removed: r.gone}}
	c.applied, c.appliedInstruments, err = parseExport(c.record.Reference)
	if err != nil {
		return nil, err
	}
	r.noteRevoked(now, c.applied)
	c.sortFirms()
	c.next, err = c.result()
	if err != nil {
		return nil, c.refusal(err)
	}
	balances, err := r.perform("/v1/balances", url.Values{})
	if err != nil {
		return nil, err
	}
	// The visitor's funds and the balances of those on credit are no firm's result, so they stand
	// in the way of no change.
	all := balances.(*admin.Balances)
	c.balances = slices.DeleteFunc(all.Balances, func(b admin.Balance) bool {
		return b.Participant == market.PageFirm || slices.Contains(all.OnCredit, b.Participant)
	})
	return c, nil
}

// awaitNewestRules waits until the market of an older program has the newest rules, which the file
// may need. If a member keeps the older rules in effect, the leader refuses such a change itself.
func (r *round) awaitNewestRules() {
	ctx, cancel := context.WithTimeout(r.ctx, leaderTimeout)
	defer cancel()
	_, _ = r.cluster.Client().WaitFor(ctx, r.cluster.HTTP(), func(s cluster.Survey) bool {
		return s.Leader != 0 && s.Status(s.Leader).ClusterVersion >= book.NewestVersion
	})
}

// sortFirms finds the firms that are gone, joining, returning or leaving.
func (c *changes) sortFirms() {
	inFile := c.firmNames()
	for _, name := range slices.Sorted(maps.Keys(c.record.Members)) {
		member, listed := c.record.Members[name], slices.Contains(inFile, name) || name == market.PageFirm
		person, known := c.now.persons[name]
		switch {
		case c.applied.Entry(participantKey(name)) != nil && !c.now.admits(name) && !c.wasLeaving(name),
			member.Standing == market.Present && !c.now.hasFirm(name, member),
			member.Standing.IsOut() && known && person.Since != member.Person:
			c.gone[name] = true
		case listed && member.Standing == market.Absent:
			c.joining = append(c.joining, name)
		case listed && member.Standing.IsOut():
			c.returning = append(c.returning, name)
		case !listed && member.Standing != market.Absent && member.Standing != market.Left:
			c.leaving = append(c.leaving, name)
		}
	}
}

// checkJoining refuses a new firm under the name of an operator's participant. It also refuses what
// looks like a new name for a firm, which would lose its results.
func (c *changes) checkJoining() error {
	for _, name := range c.joining {
		if c.now.admits(name) && c.applied.Entry(participantKey(name)) == nil {
			return fmt.Errorf("an operator has added a participant %s, and the file's new firm would reach its money; "+
				"give the firm another name, or take it out of the file", name)
		}
	}
	if len(c.joining) == 0 {
		return nil
	}
	for _, b := range c.balances {
		if slices.Contains(c.leaving, b.Participant) {
			return fmt.Errorf("the file has lost %s and has got %s, but a firm cannot be renamed: its money belongs "+
				"to its name. Put the old name back. To replace a firm, remove it at one start, and add the other "+
				"at the next", someOf(c.leaving), someOf(c.joining))
		}
	}
	return nil
}

// checkFunds refuses lower funds if a firm cannot give the difference back.
func (c *changes) checkFunds() error {
	for _, firm := range c.market.Firms {
		if c.gone[firm.Name] {
			continue
		}
		for _, t := range transfersFor(firm, c.record.Member(firm.Name)) {
			available := c.available(firm.Name, t.currency)
			if t.withdraws && available.Sub(t.amount).IsNegative() {
				return fmt.Errorf("the funds of %s are %v %s lower, but the firm has only %v available; put the old "+
					"amount back. To lower it, first end a lesson with exchange demo reset", firm.Name, t.amount,
					t.currency, available)
			}
		}
	}
	return nil
}

func (c *changes) available(firm, currency string) book.Amount {
	for _, b := range c.balances {
		if b.Participant == firm && b.Currency == currency {
			return amountOf(b.Available)
		}
	}
	return book.Amount{}
}

// checkHoldings refuses to remove the last instrument in which a firm can sell what it owns.
func (c *changes) checkHoldings() error {
	base := c.cluster.Base()
	staying := slices.DeleteFunc(slices.Clone(c.now.instruments), func(in config.Instrument) bool {
		return c.next.Entry(reference.Key{Kind: reference.Instrument, Name: in.Symbol}) == nil
	})
	before := market.Currencies(c.now.instruments, base.Web.Quote)
	after := market.Currencies(slices.Concat(staying, base.Instruments), base.Web.Quote)
	for _, b := range c.balances {
		if !slices.Contains(before, b.Currency) || slices.Contains(after, b.Currency) ||
			c.next.Entry(participantKey(b.Participant)) == nil {
			continue
		}
		// The file has no funds in the currency any more, so the opening funds are withdrawn.
		member := c.record.Members[b.Participant]
		if member == nil || amountOf(member.Funds[b.Currency]) != amountOf(b.Balance) {
			return fmt.Errorf("%s owns %s %s, which no instrument would trade any more; keep the instrument, and halt "+
				"it with an action. To remove it, first end a lesson with exchange demo reset", b.Participant,
				b.Balance, b.Currency)
		}
	}
	return nil
}

// checkDecimals refuses an edit from which other decimals follow. A listed instrument keeps its
// decimals, and the demo's flows would send their prices in the wrong unit.
func (c *changes) checkDecimals() error {
	decimalsIn := func(all []config.Instrument, symbol string) (price, quantity int, listed bool) {
		at := slices.IndexFunc(all, func(in config.Instrument) bool { return in.Symbol == symbol })
		if at < 0 {
			return 0, 0, false
		}
		terms, _ := all[at].Terms() // checked before
		return terms.Decimals.Price(), terms.Decimals.Quantity(), true
	}
	wanted := c.cluster.Base().Instruments
	for _, in := range wanted {
		price, quantity, listed := decimalsIn(c.now.instruments, in.Symbol)
		newPrice, newQuantity, _ := decimalsIn(wanted, in.Symbol)
		oldPrice, oldQuantity, had := decimalsIn(c.appliedInstruments, in.Symbol)
		edited := !had || oldPrice != newPrice || oldQuantity != newQuantity
		if listed && edited && (price != newPrice || quantity != newQuantity) {
			return fmt.Errorf("instrument %s is listed with price_decimals = %d and quantity_decimals = %d, which "+
				"cannot change; write these two into its table, or give it another symbol", in.Symbol, price, quantity)
		}
	}
	return nil
}

// someOf lists the first of some names.
func someOf(names []string) string {
	const shown = 8
	if len(names) > shown {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
	}
	return strings.Join(names, ", ")
}
