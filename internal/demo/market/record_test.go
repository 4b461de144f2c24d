package market

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"exchange/internal/config"
)

// continued loads a file for a market that has a record, and returns its configuration.
func continued(t *testing.T, r *Record, text string) (*File, *config.Config) {
	t.Helper()
	f, err := load(t, listed+text)
	if err == nil {
		err = f.Continue(r)
	}
	if err != nil {
		t.Fatal(err)
	}
	c := configured(t, f, "seed")
	if err := f.Check(c); err != nil {
		t.Fatal(err)
	}
	return f, c
}

func TestACountKeepsTheNames(t *testing.T) {
	for _, c := range []struct {
		before, after int
		first, last   string
	}{{9, 10, "T1", "T10"}, {10, 9, "T01", "T09"}, {99, 100, "T01", "T100"}, {1, 120, "T1", "T120"}} {
		r := NewRecord()
		continued(t, r, fmt.Sprint("[[firms]]\nname = 'T'\ncount = ", c.before))
		f, _ := continued(t, r, fmt.Sprint("[[firms]]\nname = 'T'\ncount = ", c.after))
		if first, last := f.Firms[0].Name, f.Firms[c.after-1].Name; first != c.first || last != c.last {
			t.Errorf("%+v gives %s to %s", c, first, last)
		}
	}
}

// With a seed and without a disk, nothing remembers who had an account's name.
func TestAnAccountsNameDoesNotTakeItsPasswordAlong(t *testing.T) {
	_, before := continued(t, NewRecord(), "[[firms]]\nname = 'Schmidt'")
	_, after := continued(t, NewRecord(), "[[firms]]\nname = 'Andersen'\n[[firms]]\nname = 'Schmidt'")
	old, now := before.OUCHAccounts[0], after.OUCHAccounts[0]
	if old.Username != now.Username || old.Password == now.Password {
		t.Errorf("%+v, and then %+v", old, now)
	}
}

func TestTheLoginsOfAnOlderProgramStay(t *testing.T) {
	old := config.Default()
	old.Participants = []string{"Schmidt"}
	old.FIXSessions = []config.FIXSession{newSession("Schmidt")}
	old.OUCHAccounts = []config.OUCHAccount{{Username: "F1", Password: "BBBBBBBBBB", Participant: "Schmidt"}}
	r := RecordOfOlder(&old, map[string]string{"Schmidt": "AAAAAAAAAA"}, []string{"Schmidt"})
	_, c := continued(t, r, "[[firms]]\nname = 'Andersen'\n[[firms]]\nname = 'Schmidt'")
	at := slices.IndexFunc(c.OUCHAccounts, func(a config.OUCHAccount) bool { return a.Username == "F1" })
	if a := c.OUCHAccounts[at]; a.Participant != "Schmidt" || a.Password != "BBBBBBBBBB" ||
		c.FIXSessions[1].Password != "AAAAAAAAAA" {
		t.Errorf("%+v\n%+v", c.OUCHAccounts, c.FIXSessions)
	}
}

func TestTheNamesInActionsAreChecked(t *testing.T) {
	for line, says := range map[string]string{
		"halt?symbol=ABC": "", "halt?symbol=NEW": "", "halt?": "", "new-day?session=DAY7": "",
		"disconnect?session=BOT>EXCHANGE": "", "transfers?from=2027-01-01": "",
		"halt?symbol=ABD":              "did you mean ABC",
		"instrument change?symbol=ABD": `no instrument "ABD"`,
		"block?participant=BOTT":       `no participant "BOTT"`,
		"transfer?from=BOT&to=X":       `no participant "X"`,
		"account remove?name=X":        `no session "X"`,
	} {
		f, c := continued(t, NewRecord(), "[[firms]]\nname = 'BOT'")
		operation, query, _ := strings.Cut(line, "?")
		request, _ := url.ParseQuery(query)
		f.Actions = []Action{{Operation: operation, Request: request},
			{Operation: "instrument add", Request: url.Values{"symbol": {"NEW"}}}}
		if err := f.Check(c); (err == nil) != (says == "") || err != nil && !strings.Contains(err.Error(), says) {
			t.Errorf("%s gives %v, and should say %q", line, err, says)
		}
	}
}
