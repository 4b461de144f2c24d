package market

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"exchange/internal/config"
	"exchange/internal/reference"
)

func load(t *testing.T, text string) (*File, error) {
	path := filepath.Join(t.TempDir(), "market.toml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return Load(path)
}

func configured(t *testing.T, f *File, seed string) *config.Config {
	t.Helper()
	c := config.Default()
	f.Configure(&c, seed)
	if c.Check() != nil {
		t.Fatal(c.Check())
	}
	return &c
}

// A sample gives the same configuration each time, and so does the export of that configuration
// with the sample's own tables.
func TestSamples(t *testing.T) {
	for _, name := range Samples {
		f, err := Load(name)
		if err != nil {
			t.Fatal(err)
		}
		c := configured(t, f, "one")
		if !reflect.DeepEqual(c, configured(t, f, "one")) {
			t.Errorf("%s: the same seed gives another configuration", name)
		}
		text, _ := Sample(name)
		own, _ := split(text)
		export := reference.OfConfig(c).Export()
		if f, err = load(t, string(export)+string(own)); err != nil {
			t.Fatal(err)
		}
		again := configured(t, f, "one")
		if len(again.FIXSessions) != len(c.FIXSessions) || len(again.OUCHAccounts) != len(c.OUCHAccounts) ||
			!reflect.DeepEqual(again.Participants, c.Participants) {
			t.Errorf("%s: its export gives\n%s\nin place of\n%s", name, reference.OfConfig(again).Export(), export)
		}
	}
}

const listed = "[[instruments]]\nsymbol = 'ABC'\ntick = '0.01'\nlot = 1\n"

func TestManyFirmsInOneLine(t *testing.T) {
	f, err := load(t, "firms = [\n{name = 'STUDENT', count = 12, funds = {USD = 1e6}},\n]\n"+listed)
	if err != nil {
		t.Fatal(err)
	}
	c := configured(t, f, "one")
	f.Record = NewRecord() // the record would keep the first passwords
	other := configured(t, f, "two")
	if len(f.Firms) != 12 || f.Firms[0].Name != "STUDENT01" || Text(f.Firms[11].Funds["USD"]) != "1000000" ||
		c.FIXSessions[11].Sender != "STUDENT12" || c.OUCHAccounts[11].Username != "F12" {
		t.Errorf("firms %+v with the accounts %+v", f.Firms, c.OUCHAccounts)
	}
	if p := c.FIXSessions[0].Password; p == c.FIXSessions[1].Password || p == other.FIXSessions[0].Password {
		t.Errorf("another firm or another seed has the password %s too", p)
	}
}

func TestNoFirmGetsAnothersPassword(t *testing.T) {
	f, err := load(t, "firms = [{name = 'LONGNAME'}, {name = 'F1'}]\n"+listed)
	if err != nil {
		t.Fatal(err)
	}
	if c := configured(t, f, "one"); c.OUCHAccounts[0].Password == c.FIXSessions[1].Password {
		t.Errorf("%+v has the password of %+v", c.OUCHAccounts[0], c.FIXSessions[1])
	}
}

func TestNetworkWarnings(t *testing.T) {
	for name, want := range map[string]int{"sandbox": 2, "certification": 2, "class": 0} {
		text, _ := Sample(name)
		if f, err := load(t, string(text)); err != nil {
			t.Error(err)
		} else if got := f.NetworkWarnings(); len(got) != want {
			t.Errorf("a copy of %s: %q", name, got)
		}
	}
}

func TestMistakesAreNamed(t *testing.T) {
	for text, says := range map[string]string{
		"[[firms]]\nname = 'A'\ncuont = 2":                          `line 7: unknown key "firms.cuont"`,
		"[[firms]]\nname = 'A'\n[[instruments]]\nsymbl = 'B'":       `line 8: unknown key "instruments.symbl"`,
		"[[firms]]\nname = 'A'\ncount = 'two'":                      "line 7: count needs a whole number",
		"[[firms]]\nname = '../A'":                                  "[[firms]] number 1: name",
		"[[firms]]\nname = 'A1'\n[[firms]]\nname = 'A'\ncount = 2":  "A1 appears twice",
		"[[firms]]\nname = 'PLAY'":                                  "uses the name PLAY itself",
		"[[firms]]\nname = 'A'\nfunds = {USD = 9e18}":               "digits",
		"[[firms]]\nname = 'A'\nfunds = {USD = -1}":                 "an amount above 0",
		"[[firms]]\nname = 'A'\nfunds = {usd = 1}":                  "did you mean USD",
		"[[firms]]\nname = 'A'\ncount = 0":                          "count 0: use 1 to",
		"[[traders]]\nsymbols = ['ABC']\ncount = 0":                 "a count from 1",
		"[demo]\nranking = 'EUR'":                                   "the ranking of [demo]",
		"[[flows]]\nsymbol = 'ABD'":                                 "not among the [[instruments]]",
		"[[flows]]\nsymbol = 'ABC'\nloop = true":                    "need a file",
		"[[flows]]\nsymbol = 'ABC'\nfile = 'none.csv'":              "no such file",
		"[[flows]]\nsymbol = 'ABC'\nspeed = 0":                      `speed "0"`,
		"[[flows]]\nsymbol='ABC'\n[[counterparties]]\nsymbol='ABC'": "an instrument of its own",
		"[[actions]]\nat = 'soon'\nleader = 'kill'":                 `at "soon"`,
		"[[actions]]\nat = '1s'":                                    "either admin",
		"[[actions]]\nat = '1s'\nleader = 'stall'":                  "needs its length",
		"[[actions]]\nat = '1s'\nadmin = \"halt 'ABC\"":             "not closed",
		"[gateway]\nserve = 'all'":                                  "gateway: the demo and its flags set it",
	} {
		if _, err := load(t, listed+text); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%s\ngives %v, and should say %s", text, err, says)
		}
	}
}

func TestAMistakeOfSyntaxOrTypeSaysWhatToWrite(t *testing.T) {
	for text, says := range map[string]string{
		"[firms]\nname = 'A'\n[firms]":      "firms needs the header [[firms]]",
		"[[demo]]\nseed = 'A'":              "line 5: demo needs the header [demo]",
		"[[firms]]\nname = A":               "line 6: name needs a text",
		"[[firms]]\nname = 'A":              "line 6: name needs a text",
		"[[firms]]\nname 'A'":               "line 6: write KEY = VALUE",
		"[[firms]]\nname = 'A'\nname = 'B'": "line 7: name is set twice",
		"[[firms]]\nfunds = 100":            "line 6: funds needs amounts by name",
		"[[firms]]\nfunds = {USD = 1,000}":  "line 6: USD needs a number like 100_000",
		"base = 'A":                         "line 5: base: the quotation marks do not enclose",
		"[[firm]":                           "is not a table header",
		"[[flows]]\nloop = 'yes'":           "line 6: loop needs true or false",
		"[[flows]]\nfrom = 09:30:00":        "line 6: from needs a text",
		"[[traders]]\nsymbols = 'ABC'":      "line 6: symbols needs a list of texts",
		"[[actions]]\nfor = 'long'":         "line 6: for needs a duration",
		"[demo]\nseed =\u00a0'A'":           "line 6: the line has a special space",
		"[demo]\n\u200bseed = 'A'":          "line 6: the line has a special space",
		"[[firms]]\ncount = 1\u202f000":     "line 6: the line has a special space",
		"[[firms]]\u00a0\nname = 'A'":       "line 5: the line has a special space",
		"[[firms]]\ncount = '\u00a0'":       "line 6: count needs a whole number",
		"[[firms]]\nname = A #\u00a0":       "line 6: name needs a text",
	} {
		if _, err := load(t, listed+text); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%s\ngives %v, and should say %s", text, err, says)
		}
	}
}

func TestActions(t *testing.T) {
	f, err := load(t, listed+`[[actions]]
at = '90s'
admin = "key add A --label='two words'"
[[actions]]
at = '09:00'
leader = 'kill'`)
	if err != nil {
		t.Fatal(err)
	}
	noon := time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	if a := f.Actions; a[0].Due(noon).Sub(noon) != 90*time.Second || a[1].Due(noon).Sub(noon) != 21*time.Hour ||
		!reflect.DeepEqual(a[0].Words, []string{"key", "add", "A", "--label=two words"}) {
		t.Errorf("%+v", a)
	}
}

func TestAnInstrumentThatLooksLikeAPairIsNamed(t *testing.T) {
	f, err := load(t, "[[instruments]]\nsymbol = 'ADA-BNB'\ntick = '0.01'\nlot = 1\n")
	if err != nil {
		t.Fatal(err)
	}
	if got := f.CurrencyWarnings(); len(got) != 1 || !strings.HasPrefix(got[0], "ADA-BNB trades ADA-BNB for USD") {
		t.Errorf("%q", got)
	}
}
