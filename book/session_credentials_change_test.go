package book

import (
	"strings"
	"testing"
)

func TestOnlyNarrowerAccessIsRevoked(t *testing.T) {
	for _, c := range []struct {
		was, is string
		revokes bool
	}{
		{`{"password_hash":"a"}`, `{"password_hash":"b"}`, true},
		{`{}`, `{"password_hash":"a"}`, true},
		{`{"password_hash":"a"}`, `{"max_rate":5,"password_hash":"a"}`, false},
		{``, `{"password_hash":"a"}`, false},
		{`{"certificate":"a"}`, `{"certificate":"b"}`, true},
		{`{"certificate":"a"}`, `{}`, false},
		{`{}`, `{"username":"a"}`, true},
		{`{}`, `{"networks":["a"]}`, true},
		{`{"networks":["a","b"]}`, `{"networks":["b"]}`, true},
		{`{"networks":["a"]}`, `{"networks":["b","a"]}`, false},
		{`{"networks":["a"]}`, `{}`, false},
	} {
		if got := revokes(c.was, c.is); got != c.revokes {
			t.Errorf("from %s to %s: %v", c.was, c.is, got)
		}
	}
}

// setPassword changes the password of the session B, and returns the events.
func (s webStory) setPassword(hash string) []Event {
	return s.story.play([]string{"put", "session", "B", "of=OTHER", `settings={"password_hash":"` + hash + `"}`})
}

// The order b waits for a large order. The order c comes from a replica that lags.
func TestNoRequestOutlivesItsPassword(t *testing.T) {
	s := lineStory(t)
	s.setPassword("old")
	s.play("B enter b buy 5@90 ABC")
	events := s.setPassword("new")
	if e := events[0]; e.Kind != Rejected || e.Reason != CredentialsChanged {
		t.Errorf("the waiting order gets %s", brief(e))
	}
	if got := s.reportsOfOther("B enter c buy 5@90 ABC"); got != "then, high filled 0/1" {
		t.Errorf("only the open order may go on: %s", got)
	}
}

func TestANewPasswordEndsNoConnectionUnderOlderRules(t *testing.T) {
	s := backlogStory(t, SafeVersion-1)
	s.setPassword("old")
	s.setPassword("new")
	if got := s.reportsOfOther("B enter c buy 5@90 ABC"); !strings.HasPrefix(got, "c accepted") {
		t.Error(got)
	}
}
