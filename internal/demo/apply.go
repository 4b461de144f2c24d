package demo

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/demo/market"
)

// apply takes step 3 of changes.go.
func (c *changes) apply() error {
	planned, err := c.preview()
	if err != nil {
		return err
	}
	// If the demo dies during the changes, the next one must not take them for an operator's.
	for _, name := range c.joining {
		c.record.Member(name).Standing = market.Joining
	}
	for _, name := range c.leaving {
		member := c.record.Member(name)
		member.Standing, member.Person = market.Leaving, c.now.persons[name].Since
	}
	for _, step := range []func([]admin.Change) error{c.saveIntent, c.removeKeys, c.emptyBooks, c.dropBackstops,
		c.makeChanges, c.setCover} {
		err = step(planned)
		if err != nil {
			return err
		}
	}
	for _, member := range c.record.Members {
		if member.Standing == market.Leaving {
			member.Standing = market.Left
		}
	}
	c.record.NoteApplied(c.cluster.Base())
	if c.options.File != nil {
		c.report(planned)
	}
	return c.saveRecord()
}

func (c *changes) saveIntent([]admin.Change) error { return c.saveRecord() }

// preview has the leader check the changes, and returns them. The returning firms have to be in the
// market for that, so a refusal takes them out again.
func (c *changes) preview() (planned []admin.Change, err error) {
	var back []string
	defer func() {
		for i := 0; err != nil && i < len(back); i++ {
			// If this fails, the firm stays without a login, and the next start completes its
			// return.
			_, _ = c.cluster.Perform("/v1/participant/remove", url.Values{"name": {back[i]}, "yes": {"true"}})
		}
	}()
	// The demo's own participants trade on credit, so they have balances to return to as well.
	own := slices.DeleteFunc(slices.Clone(c.cluster.Base().Participants), func(name string) bool {
		return !config.DemoFirm.MatchString(name) || name == market.PageFirm ||
			c.next.Entry(participantKey(name)) == nil
	})
	for _, name := range slices.Concat(c.returning, own) {
		if c.now.persons[name].Removed {
			_, err = c.perform("/v1/participant/add", url.Values{"name": {name}, "same_customer": {"true"}})
			if err != nil {
				return nil, c.refusal(err)
			}
			back = append(back, name)
		}
	}
	answer, err := c.perform(admin.Apply.Path(),
		url.Values{admin.FileKey: {string(c.next.Export())}, "dry_run": {"true"}})
	if err != nil {
		cause := strings.TrimPrefix(strings.ReplaceAll(err.Error(), admin.FileName, "the result"), "apply: ")
		return nil, c.refusal(fmt.Errorf("%s\nUndo that edit, or start an empty market with --fresh", cause))
	}
	return answer.(*admin.Changes).Changes, nil
}

// removeKeys removes the keys of the leaving firms. A firm may stay as a participant of the file's
// reference data, which has no key.
func (c *changes) removeKeys([]admin.Change) error {
	for _, name := range c.leaving {
		if key := c.keyOf(name); c.now.hasKey(key) {
			_, err := c.perform("/v1/key/remove", url.Values{"key": {key.Key}})
			if err != nil {
				return fmt.Errorf("the key of %s: %w", name, err)
			}
		}
	}
	return nil
}

// emptyBooks cancels the orders that the last demo's flows and counterparties have left, because
// their accounts may serve other instruments now. It also cancels all orders of an instrument with
// a new tick or lot, which would otherwise wait for the next day.
func (c *changes) emptyBooks(planned []admin.Change) error {
	var requests []url.Values
	for _, name := range slices.Concat(c.logons.Flows, c.logons.Counterparties) {
		if key := market.AccountKey(name); c.now.hasLogin(c.applied.Entry(key)) {
			requests = append(requests, url.Values{"session": {name}})
		}
	}
	for _, change := range planned {
		if change.NextDay {
			requests = append(requests, url.Values{"symbol": {change.Name}})
			c.options.Notice("the open orders in " + change.Name + " are cancelled, because its tick or lot changes")
		}
	}
	for _, request := range requests {
		_, err := c.perform("/v1/cancel-orders", request)
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *changes) makeChanges(planned []admin.Change) error {
	if len(planned) == 0 {
		return nil
	}
	_, err := c.perform(admin.Apply.Path(), url.Values{admin.FileKey: {string(c.next.Export())}, "yes": {"true"}})
	if err != nil {
		return fmt.Errorf("only a part of %s was applied: %w; correct the file, and start the demo again",
			c.source(), err)
	}
	return nil
}

// setCover follows an edit of funds.require_cover.
func (c *changes) setCover([]admin.Change) error {
	required := c.cluster.Base().Funds.RequireCover
	if required == c.record.RequireCover {
		return nil
	}
	if required {
		_, err := c.perform("/v1/require-cover", url.Values{"state": {"on"}})
		return err
	}
	// The leader refuses this if every instrument has a currency that is kept in balances. That
	// does no harm, because the firms without funds are exempt by now.
	_, _ = c.perform("/v1/require-cover", url.Values{"state": {"off"}})
	return nil
}

// report tells the user what the file has changed, and what it has not brought back.
func (c *changes) report(planned []admin.Change) {
	var removed, keyless []string
	for _, name := range append(c.firmNames(), market.PageFirm) {
		if c.gone[name] {
			removed = append(removed, name)
		} else if c.record.Member(name).KeyRevoked {
			keyless = append(keyless, name)
		}
	}
	notice := func(format string, names []string) {
		if len(names) > 0 {
			c.options.Notice(fmt.Sprintf(format, someOf(names)))
		}
	}
	if len(planned) > 0 {
		c.options.Notice("the file's changes are made " + (&admin.Changes{Changes: planned}).Overview())
	}
	notice("no longer in the file: %s; the logins end, and the balances wait until the file has the name again",
		c.leaving)
	notice("in the file again, with their balances and logins: %s", c.returning)
	notice("an operator has removed %s, and the file does not undo that; see exchange admin participant add --help",
		removed)
	notice("an operator has removed the key of %s; exchange admin key add makes a new one", keyless)
	notice("an operator has removed %s, and the file does not undo that; exchange admin can add each again", c.kept)
}
