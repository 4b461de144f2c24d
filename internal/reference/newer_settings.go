package reference

import (
	"fmt"

	"exchange/book"
)

// checkStorable refuses an entry with a setting that older programs cannot read from the state, as
// long as one of them may be a member. The entry may be nil.
func (s *State) checkStorable(e *Entry) error {
	if err := s.checkOmnibus(e); err != nil {
		return err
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
