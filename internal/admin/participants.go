package admin

import (
	"fmt"
	"net/url"

	"exchange/book"
	"exchange/internal/reference"
)

// A participant is a customer with money and a history. So adding and removing one takes more care
// than other entries do.

const (
	sameCustomerKey = "same_customer"
	// againKey marks a participant add that a client repeats because the answer was lost.
	againKey = "again"
)

var sameCustomer = Parameter{Key: sameCustomerKey, Flag: "same-customer", Bool: true,
	Usage: "bring back the removed participant of this name, with its balances and its history"}

const addParticipantHelp = `A name that is in use is refused.

The name of a removed participant goes to a new customer, who has none of its money and sees none of
its history. The name is refused while the removed participant has balances. To bring the removed
participant back instead, give --same-customer.`

// MarkRepeated is for a client that asks again after a lost answer. The first request may have
// added the participant, so the name in use is then no error.
func (o *Operation) MarkRepeated(request url.Values) {
	if o.Takes(sameCustomerKey) {
		request.Set(againKey, "true")
	}
}

// RepeatableUnnoticed reports whether a replica may repeat a JSON request after a lost answer,
// without its client's knowledge. The second answer must mean what the first would have meant. That
// is not so for a new participant, whose name may be in use by the first request or by another
// customer.
func (o *Operation) RepeatableUnnoticed() bool {
	return o.repeatableAsJSON() && !o.Takes(sameCustomerKey)
}

// addParticipant is put for a new participant. A back office must never take another customer's
// account for the one that it has just opened.
func addParticipant(s *reference.State, a *Changes, key reference.Key, settings map[string]string,
	request url.Values) ([]reference.Change, error) {
	same := false
	if request.Has(sameCustomerKey) {
		var err error
		same, err = trueOrFalse(request.Get(sameCustomerKey))
		if err != nil {
			return nil, BadRequest{fmt.Errorf("%q: %w", sameCustomerKey, err)}
		}
	}
	switch {
	case s.Entry(key) == nil || same:
	case request.Has(againKey):
		a.Warnings = append(a.Warnings, fmt.Sprintf("%v exists already. The first request, whose answer was lost, "+
			"may have added it: see exchange admin actions", key))
	default:
		return nil, fmt.Errorf("%v exists already, and nobody was added; give a new customer another name, or "+
			"use exchange admin participant change", key)
	}
	changes, err := put(s, key, settings, true)
	if same && len(changes) > 0 {
		changes[0].SameCustomer = true
	}
	return changes, err
}

// bringsBack reports whether a change adds a removed participant again as the same customer.
func bringsBack(c *reference.Change) bool {
	if c.Kind != reference.Participant || c.Action() != "add" {
		return false
	}
	record, _ := c.Record().(book.ParticipantChange)
	return record.SameCustomer
}

// describeRemoval adds what the removal of a participant touches. counted is how many of its orders
// end with the changes of its sessions and accounts.
func (c *Change) describeRemoval(m *book.Market, counted book.Preview) {
	number, _ := m.ParticipantByName(c.Name)
	c.Orders, c.Reports = max(c.Orders-counted.Orders, 0), max(c.Reports-counted.Reports, 0)
	for _, b := range m.Balances(number) {
		c.Balances = append(c.Balances, describeBalance(c.Name, b))
	}
}

// holdingsText describes the keys and the money that the change touches.
func (c *Change) holdingsText() (parts []string) {
	if c.returns {
		parts = append(parts, "the same customer, with its balances and its history")
	}
	if len(c.Keys) > 0 {
		parts = append(parts, fmt.Sprintf("removes its API keys (%s)", someOf(c.Keys)))
	}
	var amounts []string
	for _, b := range c.Balances {
		amounts = append(amounts, b.Balance+" "+b.Currency)
	}
	if len(amounts) > 0 {
		parts = append(parts, fmt.Sprintf("keeps its balances until they are withdrawn (%s)", someOf(amounts)))
	}
	return parts
}
