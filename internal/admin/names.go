package admin

import (
	"fmt"
	"strings"

	"exchange/book"
	"exchange/internal/cli/spelling"
)

func knownParticipant(m *book.Market, typed string) (string, error) {
	if _, known := m.ParticipantByName(typed); known {
		return typed, nil
	}
	if name, err := knownSession(m, typed); err == nil {
		session, _ := m.SessionByName(name)
		return "", fmt.Errorf("%s is a session; its participant is %s", typed, m.Participant(m.Session(session).Participant))
	}
	return "", fmt.Errorf("participant %q is not known%s", typed,
		spelling.Hint(typed, participants(m)))
}

// knownSession finds a session by its name. Of a FIX session, SENDER>TARGET, the sender is enough.
func knownSession(m *book.Market, typed string) (string, error) {
	for number := uint16(1); int(number) <= m.NumSessions(); number++ {
		if s := m.SessionEntry(number); s.Protocol == book.Web && !s.Retired && s.Name == typed {
			return "", fmt.Errorf("%s stands for orders over REST, and is no session. To cancel these orders, "+
				"name the participant %s. To disconnect a client, remove its key with exchange admin key remove",
				typed, m.Participant(m.Session(number).Participant))
		}
	}
	names := all(m.NumSessions(), func(i uint16) (string, bool) {
		s := m.SessionEntry(i)
		return s.Name, s.Retired || s.Protocol == book.Web
	})
	return sessionAmong(names, typed)
}

func sessionAmong(names []string, typed string) (string, error) {
	var found, senders []string
	for _, known := range names {
		sender, _, _ := strings.Cut(known, ">")
		senders = append(senders, sender)
		switch typed {
		case known:
			return known, nil
		case sender:
			found = append(found, known)
		}
	}
	switch len(found) {
	case 0:
		return "", fmt.Errorf("session %q is not known%s", typed, spelling.Hint(typed, append(senders, names...)))
	case 1:
		return found[0], nil
	}
	return "", fmt.Errorf("session %q: there are %s; choose one", typed, strings.Join(found, " and "))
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
