package apikey

import (
	"sync/atomic"

	"exchange/book"
)

// Table has the keys of the state that a replica has applied. The zero value is empty.
type Table struct {
	keys atomic.Pointer[map[string]*Key]
}

// Find gives a key; nil: there is none. It gives the same pointer until the key is changed or
// removed. Any goroutine may call it.
func (t *Table) Find(id string) *Key {
	if keys := t.keys.Load(); keys != nil {
		return (*keys)[id]
	}
	return nil
}

// Follow takes the keys of a market. Only the market's owner may call it. A key that this program
// cannot read is left out, so it opens nothing.
func (t *Table) Follow(m *book.Market) {
	keys := map[string]*Key{}
	for _, stored := range m.APIKeys() {
		if k := t.Find(stored.ID); k != nil && k.stored == stored {
			keys[k.ID] = k
		} else if k, err := Parse(stored); err == nil {
			keys[k.ID] = k
		}
	}
	t.keys.Store(&keys)
}

// HasPassphrase tells whether a text is the passphrase of any key. It takes a hash for each key.
func (t *Table) HasPassphrase(text string) bool {
	if keys := t.keys.Load(); keys != nil {
		for _, k := range *keys {
			if _, is := k.Secret(text); is {
				return true
			}
		}
	}
	return false
}
