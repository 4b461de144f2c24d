package apikey

import (
	"sync"

	"exchange/book"
)

// Table has the keys of the state that a replica has applied. The zero value is empty.
type Table struct {
	keys sync.Map // from a key's id to its *Key
}

// Find gives a key; nil: there is none. It gives the same pointer until the key is changed or
// removed. Any goroutine may call it.
func (t *Table) Find(id string) *Key {
	found, _ := t.keys.Load(id)
	k, _ := found.(*Key)
	return k
}

// Follow takes all keys of a market. Only the market's owner may call it.
func (t *Table) Follow(m *book.Market) {
	for id := range t.keys.Range {
		t.FollowKey(m, id.(string))
	}
	for _, stored := range m.APIKeys() {
		t.FollowKey(m, stored.ID)
	}
}

// FollowKey is Follow for one key that was added, changed or removed. A key that this program
// cannot read is left out, so it opens nothing.
func (t *Table) FollowKey(m *book.Market, id string) {
	stored, exists := m.APIKey(id)
	if k := t.Find(id); k != nil && k.stored == stored {
		return
	}
	if k, err := Parse(stored); exists && err == nil {
		t.keys.Store(id, k)
	} else {
		t.keys.Delete(id)
	}
}

// HasPassphrase tells whether a text is the passphrase of any key. It takes a hash for each key.
func (t *Table) HasPassphrase(text string) bool {
	for _, k := range t.keys.Range {
		if _, is := k.(*Key).Secret(text); is {
			return true
		}
	}
	return false
}
