package admin

import (
	"exchange/book"
	"exchange/internal/reference"
)

// touchedEntry is an existing entry whose change or removal may end orders.
type touchedEntry struct {
	change int // the index in the answer's changes
	entry  *reference.Entry
	record book.Record
}

// endingRecord returns the record of a change that may end orders, or nil if it has none. A
// participant that stays loses orders only with its exemption from cover.
func endingRecord(c *reference.Change) book.Record {
	if c.From == nil {
		return nil
	}
	if c.Kind != reference.Participant || c.To == nil {
		return c.Record()
	}
	for _, record := range c.Records() {
		if _, is := record.(book.ParticipantTerms); is {
			return record
		}
	}
	return nil
}

// previewsInLook bounds the previews in one look at the market, while orders wait.
const previewsInLook = 64

// previewEffects adds to the answer the orders, keys and balances that the changes would touch.
func (e *edit) previewEffects(touched []touchedEntry) (err error) {
	counted := map[string]int{}     // by participant: the orders that end with its sessions and accounts
	removed := map[string]*Change{} // by participant
	var keys []book.APIKey
	preview := func(m *book.Market, t touchedEntry) (hasOrders bool) {
		change, p := &e.answer.Changes[t.change], m.Preview(t.record)
		change.Orders, change.NextDay = p.Orders+p.OrdersNextDay, p.Pending
		if t.entry.Kind == reference.Participant && change.Action == "remove" {
			if len(removed) == 0 {
				keys = m.APIKeys()
			}
			removed[change.Name] = change
			change.describeRemoval(m, counted[change.Name])
		}
		counted[t.entry.Settings["participant"]] += change.Orders
		e.answer.Orders += change.Orders
		return p.Orders > 0 || p.Pending
	}
	for len(touched) > 0 && err == nil {
		err = e.editor.Look(func(m *book.Market) {
			// The preview of an entry with orders may visit them all, so it ends the look.
			for n, long := 0, false; n < previewsInLook && len(touched) > 0 && !long; n++ {
				long = preview(m, touched[0])
				touched = touched[1:]
			}
		})
	}
	for _, key := range keys {
		if change := removed[key.Participant]; change != nil {
			change.Keys = append(change.Keys, key.ID)
		}
	}
	return err
}

// listings has the new instruments of a request, and their indexes in the answer's changes.
type listings struct {
	changes []int
	specs   []book.InstrumentSpec
}

// previewListings adds to the answer the orders that would lose their cover by the new instruments.
func (e *edit) previewListings(l listings) error {
	if len(l.specs) == 0 {
		return nil
	}
	return e.editor.Look(func(m *book.Market) {
		for i, n := range book.AccountsOf(m).EndedByListing(l.specs...) {
			e.answer.Changes[l.changes[i]].Orders = n
			e.answer.Orders += n
		}
	})
}
