package gateway

import "testing"

func TestACompIDThatMayBeAPasswordIsNotLogged(t *testing.T) {
	var l logons
	l.byNumber[1].Store(&logonEntry{storedLogon: storedLogon{name: "a-long-sender>EXCHANGE"}})
	for id, want := range map[string]string{"a-long-sender": "a-long-sender", "EXCHANGE": "EXCHANGE", "CLIENT9": "CLIENT9",
		"Tr0ub4dor": UnknownName, "Q3VJ7KXW2MNB5TRD6HZC4PLYAF": UnknownName, "Q3VJ7KXW2M": UnknownName} {
		if got := l.loggedCompID(id); got != want {
			t.Errorf("%s is logged as %s", id, got)
		}
	}
}

func TestAUserNameThatMayBeAPasswordIsNotLogged(t *testing.T) {
	var l logons
	l.byNumber[1].Store(&logonEntry{storedLogon: storedLogon{name: "FORMER", retired: true}})
	for name, want := range map[string]string{"FORMER": "FORMER", "former": "former", "OUCH9": "OUCH9", "QVJKXW": UnknownName} {
		if got := l.loggedUserName(name); got != want {
			t.Errorf("%s is logged as %s", name, got)
		}
	}
}
