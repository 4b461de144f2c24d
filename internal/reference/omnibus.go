package reference

import (
	"fmt"

	"exchange/book"
)

// isOmnibus reports whether the entry is an omnibus participant. The entry may be nil.
func (e *Entry) isOmnibus() bool { return e != nil && e.Settings["omnibus"] != "" }

// checkOmnibus refuses a value of the setting omnibus that the book would refuse, so that no other
// part of the change is made either. The entry may be nil.
func (s *State) checkOmnibus(e *Entry) error {
	if e != nil && e.isOmnibus() != s.Entry(e.Key).isOmnibus() && s.held.trading[e.Name] {
		return fmt.Errorf("%v: %v", e.Key, book.OmnibusWithOrders)
	}
	return nil
}
