package admin

import (
	"io"
	"net/url"

	"exchange/book"
)

// Person is the last holder of a participant's name.
type Person struct {
	// Since tells this holder from every other holder of the name: see book.Accounts.Since.
	Since   uint64 `json:"since"`
	Removed bool   `json:"removed,omitempty"`
}

// Persons is the answer with the last holder of each name.
type Persons struct {
	ByName map[string]Person `json:"persons"`
}

// Print prints nothing, because no command asks for this answer.
func (*Persons) Print(io.Writer) {}

// listPersons is no command. A demo asks it whether a name still belongs to the firm of its file.
var listPersons = &Operation{Name: "persons", ReadOnly: true,
	NewAnswer: func() Answer { return new(Persons) },
	Serve: func(r Replica, _ url.Values) (any, error) {
		a := &Persons{ByName: map[string]Person{}}
		return a, reading(r).Pieces((*book.Market).NumParticipants, func(m *book.Market, i int) {
			number := uint16(i + 1)
			if entry := m.ParticipantEntry(number); !entry.Replaced {
				a.ByName[entry.Name] = Person{book.AccountsOf(m).Since(number), entry.Retired}
			}
		})
	}}
