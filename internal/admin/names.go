package admin

import (
	"cmp"
	"fmt"
	"strings"

	"exchange/book"
	"exchange/internal/cli/spelling"
)

// The functions of this file run on the replica's loop, while orders wait. So they only look a name
// up, and leave the search for a similar one to whoever prints the error.

// unknownName is the error for a name that the market does not have. It must not be wrapped or
// printed on the replica's loop.
type unknownName struct {
	// format has a %q for the typed name. The text otherwise follows it if no known name is
	// similar.
	format, typed, otherwise string
	known                    []string
}

func (e *unknownName) Error() string {
	return fmt.Sprintf(e.format, e.typed) + cmp.Or(spelling.Hint(e.typed, e.known), e.otherwise)
}

func knownParticipant(m *book.Market, typed string) (string, error) {
	if _, known := m.ParticipantByName(typed); known {
		return typed, nil
	}
	if found := sessionsNamed(m, typed); len(found) == 1 {
		session, _ := m.SessionByName(found[0])
		return "", fmt.Errorf("%s is a session; its participant is %s", typed, m.Participant(m.Session(session).Participant))
	}
	return "", &unknownName{format: "participant %q is not known", typed: typed, known: participants(m)}
}

func knownInstrument(m *book.Market, symbol string) (uint16, error) {
	if number, listed := m.InstrumentBySymbol(symbol); listed {
		return number, nil
	}
	return 0, &unknownName{"symbol %q is not listed", symbol, "; see exchange admin instrument list", symbols(m)}
}

// knownSession finds a session by its name. Of a FIX session, SENDER>TARGET, the sender is enough.
func knownSession(m *book.Market, typed string) (string, error) {
	switch found := sessionsNamed(m, typed); {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return "", fmt.Errorf("session %q: there are %s; choose one", typed, strings.Join(found, " and "))
	}
	var senders, names []string
	for number := uint16(1); int(number) <= m.NumSessions(); number++ {
		switch s := m.SessionEntry(number); {
		case s.Retired:
		case s.Protocol != book.Web:
			sender, _, _ := strings.Cut(s.Name, ">")
			senders, names = append(senders, sender), append(names, s.Name)
		case s.Name == typed:
			return "", fmt.Errorf("%s stands for orders over REST, and is no session. To cancel these orders, "+
				"name the participant %s. To disconnect a client, remove its key with exchange admin key remove",
				typed, s.Participant)
		}
	}
	return "", &unknownName{format: "session %q is not known", typed: typed, known: append(senders, names...)}
}

// sessionsNamed returns the session with a name, or else the FIX sessions with that sender.
func sessionsNamed(m *book.Market, typed string) (found []string) {
	if _, known := m.SessionByName(typed); known {
		return []string{typed}
	}
	for number := uint16(1); int(number) <= m.NumSessions(); number++ {
		s := m.Session(number)
		if sender, _, _ := strings.Cut(s.Name, ">"); sender == typed && s.Protocol == book.FIX && !m.SessionRetired(number) {
			found = append(found, s.Name)
		}
	}
	return found
}

// all lists what is numbered from 1, without the retired numbers.
func all(n int, entry func(uint16) (name string, retired bool)) (names []string) {
	for i := 1; i <= n; i++ {
		if name, retired := entry(uint16(i)); !retired {
			names = append(names, name)
		}
	}
	return names
}

func symbols(m *book.Market) []string {
	return all(m.NumInstruments(), func(i uint16) (string, bool) {
		in := m.InstrumentEntry(i)
		return in.Name, in.Retired
	})
}

func participants(m *book.Market) []string {
	return all(m.NumParticipants(), func(i uint16) (string, bool) {
		p := m.ParticipantEntry(i)
		return p.Name, p.Retired
	})
}
