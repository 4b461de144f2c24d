package book

import (
	"fmt"
	"testing"
)

// Each OUCH account's SoupBinTCP session is named after the day of that account's last reset, also
// after a restore.
func TestEachStreamHasItsName(t *testing.T) {
	m := openNumbered()
	m.Apply(&Command{Kind: RaiseBehaviour, Code: FiguresVersion}, nil)
	for _, r := range []Record{Schedule{TimeZone: "UTC", Reset: ResetNever}, ResetRule{"S0", ResetDaily}} {
		if why := decide(t, m, 1, r); why != NoReason {
			t.Fatal(why)
		}
	}
	for day, c := range []struct {
		code, flags byte
		want        string
	}{{ScheduledDay, 0, "DAY0 and "}, {0, ResetNumbers, "DAY1 and DAY1"}, {ScheduledDay, 0, "DAY2 and DAY1"}, {0, 0, "DAY2 and DAY1"}} {
		m.Apply(&Command{Kind: NewDay, ClientID: name(fmt.Sprint("DAY", day)), Code: c.code, Flags: c.flags}, nil)
		m = restored(t, numberedLimits, m)
		if m.Stream(1)+" and "+m.Stream(2) != c.want {
			t.Errorf("day %d: the streams are %q and %q, want %s", day, m.Stream(1), m.Stream(2), c.want)
		}
	}
}

func TestALoginWaitsForTheCloseOfTheEndedSession(t *testing.T) {
	for end, want := range map[string]int{"closes": 0, "dies": 1, "hangs": 1} {
		s := newCrossing(t, repeatsVersion)
		s.answers("O enter 1 buy 5@10; A enter a sell 5@10; O heartbeats")
		disconnect := s.command([]string{"O", "disconnect"})
		read := Receipt{From: 1, To: s.m.Session(disconnect.Session).NextOut - 1}
		s.answers("day reset")
		first := s.m.Time() + 10*second
		logIn := func(at int64) Event {
			s.m = restored(t, s.limits, s.m)
			c := s.command([]string{"O", "logon"})
			c.Code, c.Time = SessionInUse, at
			events := s.m.Apply(&c, nil)
			return events[len(events)-1]
		}
		last := first + challengeTimeout/2
		for _, at := range []int64{first, last} {
			if e := logIn(at); e.Kind != CommandDropped || e.Code != SessionInUse {
				t.Fatalf("the login does not wait: %s", s.event(&e))
			}
		}
		switch end {
		case "closes":
			disconnect.Confirm(read)
			s.m.Apply(&disconnect, nil)
		case "dies":
			s.m.Apply(&disconnect, nil)
		case "hangs":
			last = first + challengeTimeout
		}
		if e := logIn(last); e.Code != MsgLogon || e.OUCHLogin().Carried != want {
			t.Errorf("the old client %s: got %s, want a login with %d reports", end, s.event(&e), want)
		}
	}
}
