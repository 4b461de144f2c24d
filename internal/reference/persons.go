package reference

import (
	"fmt"

	"exchange/internal/config"
)

// A participant that is added under the name of a removed one is a new person, unless the operator
// says that it is the same customer (book/reference_persons.go).

// reusesName reports whether a change adds a participant under the name of a removed one.
func (s *State) reusesName(c *Change) bool {
	return c.Kind == Participant && c.Action() == "add" && s.removedNames[c.Name]
}

// checkPerson refuses to give a new person what a removed participant has had, and to bring back a
// participant that the market does not know.
func (s *State) checkPerson(c *Change) error {
	const same = "If it is the same customer, add it with exchange admin participant add --same-customer"
	switch {
	case c.SameCustomer && c.Action() == "add" && !s.reusesName(c):
		return fmt.Errorf("%v: the cluster knows no removed participant of this name; check the name, or "+
			"leave out --same-customer", c.Key)
	case c.SameCustomer || !s.reusesName(c):
		return nil
	case s.held.balances[c.Name]:
		return fmt.Errorf("%v was removed, and still has balances. %s. For a new customer, choose another name, "+
			"or withdraw or transfer those balances first, and collect any debt", c.Key, same)
	}
	return nil
}

// NameWarnings names the changes that give the name of a removed participant to a new person.
func (s *State) NameWarnings(changes []Change) (all []string) {
	for i := range changes {
		c := &changes[i]
		if s.reusesName(c) && !c.SameCustomer {
			all = append(all, fmt.Sprintf("%v: a removed participant had this name; the new one is another "+
				"customer, and sees none of that history (see exchange admin participant add --help)", c.Key))
		}
	}
	return all
}

// heir returns a participant that the entry describes, belongs to or captures the trades of, if a
// removed participant had its name. A file may still mean the removed participant. The entry may
// be nil.
func (s *State) heir(e *Entry) string {
	if e == nil {
		return ""
	}
	names := []string{e.Settings["participant"]}
	if e.Kind == Participant {
		names = append(names, e.Name)
	}
	if session, is := e.value.(config.FIXSession); is {
		names = append(names, session.Captured()...)
	}
	for _, name := range names {
		if s.inherited[name] {
			return name
		}
	}
	return ""
}
