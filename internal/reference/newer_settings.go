package reference

import (
	"fmt"

	"exchange/book"
)

// wholeCapacityVersion is the first cluster version with the setting whole_capacity.
const wholeCapacityVersion = 17

// hasWholeCapacity reports whether the entry is a participant without shares. The entry may be nil.
func (e *Entry) hasWholeCapacity() bool { return e != nil && e.Settings["whole_capacity"] != "" }

// checkStorable refuses an entry with a setting that older programs cannot read from the state, as
// long as one of them may be a member. The entry may be nil.
func (s *State) checkStorable(e *Entry) error {
	if err := s.checkOmnibus(e); err != nil {
		return err
	}
	if e.hasWholeCapacity() && s.ClusterVersion < wholeCapacityVersion {
		return fmt.Errorf("%v: whole_capacity needs cluster version %d (`behaviour`) on all replicas; try again when "+
			"exchange status shows it", e.Key, wholeCapacityVersion)
	}
	if e == nil || s.ClusterVersion >= book.IsolationVersion {
		return nil
	}
	if key := map[Kind]string{Operator: "role", Session: "dictionary"}[e.Kind]; e.Settings[key] != "" {
		return fmt.Errorf("%v: %s needs cluster version %d (`behaviour`) on all replicas; try again when exchange "+
			"status shows it",
			e.Key, key, book.IsolationVersion)
	}
	return nil
}
