package reference

import (
	"fmt"

	"exchange/book"
)

// wholeCapacityBehaviour is the first cluster version with the setting whole_capacity.
const wholeCapacityBehaviour = 17

// hasWholeCapacity reports whether the entry is a participant without shares. The entry may be nil.
func (e *Entry) hasWholeCapacity() bool { return e != nil && e.Settings["whole_capacity"] != "" }

// checkStorable refuses an entry with a setting that older programs cannot read from the state, as
// long as one of them may be a member. The entry may be nil.
func (s *State) checkStorable(e *Entry) error {
	if err := s.checkOmnibus(e); err != nil {
		return err
	}
	if e.hasWholeCapacity() && s.Behaviour < wholeCapacityBehaviour {
		return fmt.Errorf("%v: whole_capacity needs cluster version %d (`behaviour`) on all replicas; try again when "+
			"exchange status shows it", e.Key, wholeCapacityBehaviour)
	}
	if e == nil || s.Behaviour >= book.IsolationBehaviour {
		return nil
	}
	if key := map[Kind]string{Operator: "role", Session: "dictionary"}[e.Kind]; e.Settings[key] != "" {
		return fmt.Errorf("%v: %s needs cluster version %d (`behaviour`) on all replicas; try again when exchange "+
			"status shows it",
			e.Key, key, book.IsolationBehaviour)
	}
	return nil
}
