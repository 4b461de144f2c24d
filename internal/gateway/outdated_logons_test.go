package gateway

import (
	"testing"

	"exchange/book"
)

func TestALogonIsOutdatedByBothClocks(t *testing.T) {
	logon := func(sent, arrived int64) *book.Command {
		c := &book.Command{Kind: book.Logon, Session: 1}
		c.LogonTimes(sent, arrived)
		return c
	}
	var all acceptedLogons
	all.note(logon(100, 100), []book.Event{{Kind: book.SessionMessageSent, Code: book.MsgLogon}}, 110)
	all.note(logon(200, 200), []book.Event{{Kind: book.SessionMessageSent, Code: book.MsgLogout}}, 210)
	for name, c := range map[string]struct {
		sent, arrived, wall int64
		outdated            bool
	}{
		"given up":                         {90, 90, 300, true},
		"sent later, and waited too":       {105, 105, 300, false},
		"before a refused one":             {150, 150, 300, false},
		"an OUCH login":                    {0, 0, 300, false},
		"in the same second":               {100, 105, 300, false},
		"the client's clock was set back":  {50, 120, 300, false},
		"the clock of a host was set back": {50, 50, 60, false},
	} {
		if got := all.outdate(logon(c.sent, c.arrived), c.wall); got != c.outdated {
			t.Errorf("%s: outdated is %v", name, got)
		}
	}
}
