package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"exchange/internal/logon"
)

func write(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "replica.toml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func defaults(t *testing.T) string {
	t.Helper()
	c := Default()
	text, err := c.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// memberID is the text between the header of a member's table and its id.
const memberID = "\n# The member's id, 1..16.\nid = "

// What print-defaults writes can be read again, and means the same.
func TestDefaultsAreAGoodConfiguration(t *testing.T) {
	c, err := Load(write(t, defaults(t)))
	if err != nil {
		t.Fatal(err)
	}
	again, err := c.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if string(again) != defaults(t) {
		t.Errorf("read and written again it is\n%s", again)
	}
}

// A new file offers no key without an effect, and an older file with that key is still read.
func TestANewFileLeavesOutPlainBook(t *testing.T) {
	cfg := Default()
	text, err := cfg.EncodeWithFunds()
	if err != nil || strings.Contains(string(text), "plain_book") || strings.Contains(string(text), "Deprecated") {
		t.Errorf("%v:\n%s", err, text)
	}
	if _, err := Load(write(t, "plain_book = 2\n"+string(text))); err != nil {
		t.Error(err)
	}
}

// TestReplacedDirIsTheClusters: a script that replaces the line of dir gives the replicas of a host
// one directory, and each a journal of its own.
func TestReplacedDirIsTheClusters(t *testing.T) {
	text := regexp.MustCompile(`(?m)^dir = .*$`).ReplaceAllString(defaults(t), "dir = '/data'")
	c, err := Load(write(t, text))
	if err != nil {
		t.Fatal(err)
	}
	if c.Dir != "/data" || c.JournalDir() != "/data/replica-1.journal" {
		t.Errorf("directory %s, journal %s", c.Dir, c.JournalDir())
	}
	c.Journal.Dir = "/disk"
	set, err := c.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if c, err = Load(write(t, string(set))); err != nil || c.JournalDir() != "/disk" {
		t.Errorf("a journal's directory that was set is %s when read again, error %v", c.JournalDir(), err)
	}
}

// Everything wrong is told by name, with what to do.
func TestBadConfigurationIsExplained(t *testing.T) {
	for _, c := range []struct{ name, from, to, says string }{
		{"unknown key", "spin =", "spinn =", "unknown key \"spinn\""},
		{"no duration", "'10s'", "'10 parsecs'", "not a duration; write it like '250ms' or '10s'"},
		{"provider", "provider = 'shm'", "provider = 'pigeon'", "choose one of"},
		{"tick", "tick = '0.01'", "tick = '0.00000000001'", "the limit is 10"},
		{"lot", "lot = 1", "lot = 0", `lot "0"`},
		{"even number of members", "[[members]]" + memberID + "3", "[[participants_]]\nid = 3", "unknown key"},
		{"not a member", "\nid = 1\n", "\nid = 9\n", "not among the members"},
		{"two on a port", "127.0.0.1:9102", "127.0.0.1:9101", "is used by"},
		{"no port", "'127.0.0.1:9151'", "'127.0.0.1'", "HOST:PORT"},
		{"log size", "log_bytes = 4194304", "log_bytes = 4194303", "a power of two"},
		{"session without participant", "participant = 'FIRM1'", "participant = 'NOBODY'", "not in participants"},
		{"feed session", "feed_session = 'DAY0000001'", "feed_session = 'TOO LONG TO BE ONE'", "letters and digits"},
	} {
		t.Run(c.name, func(t *testing.T) {
			text := defaults(t)
			if !strings.Contains(text, c.from) {
				t.Fatalf("the defaults have no %q:\n%s", c.from, text)
			}
			path := write(t, strings.Replace(text, c.from, c.to, 1))
			_, err := Load(path)
			if err == nil || !strings.Contains(err.Error(), c.says) || !strings.Contains(err.Error(), path) {
				t.Fatalf("error %v, it should name %s and say %q", err, path, c.says)
			}
		})
	}
}

// number gives the line of the text that contains the words.
func number(t *testing.T, text, words string) int {
	t.Helper()
	at := strings.Index(text, words)
	if at < 0 {
		t.Fatalf("no %q in\n%s", words, text)
	}
	return 1 + strings.Count(text[:at], "\n")
}

// Each mistake alone is one error, at its line.
func TestEachMistakeHasItsLine(t *testing.T) {
	for _, c := range []struct{ name, from, to, says string }{
		{"a duration without its unit", "heartbeat_interval = '7ms'", "heartbeat_interval = 7", "a duration needs its unit; write it like '7s' or '7ms'"},
		{"the same as text", "heartbeat_interval = '7ms'", "heartbeat_interval = '7'", "a duration needs its unit"},
		{"a negative duration", "logon_timeout = '10s'", "logon_timeout = '-10s'", "it must lie in '1ms' to '24h'"},
		{"bounds the wrong way round", "heartbeat_min = '1s'", "heartbeat_min = '2h'", "is above heartbeat_max"},
		{"a port too high", "'127.0.0.1:9152'", "'127.0.0.1:91520'", "has no port from 1 to 65535"},
		{"port 0", "'127.0.0.1:9152'", "'127.0.0.1:0'", "others have to know it"},
		{"a port by name", "'127.0.0.1:9152'", "'127.0.0.1:no-such-service'", "has no port from 1 to 65535"},
		{"a URL", "'127.0.0.1:9152'", "'http://127.0.0.1:9152'", "is not HOST:PORT"},
		{"every address has the port", "ouch = '127.0.0.1:9112'", "ouch = '127.0.0.1:9102'", "is used by fix of member 2"},
		{"text without quotation marks", "spin = 'adaptive'", "spin = adaptive", "text needs quotation marks; write spin = 'adaptive'"},
		{"typographic quotation marks", "spin = 'adaptive'", "spin = ‘adaptive’", "typographic quotation marks"},
		{"a no-break space", "spin = 'adaptive'", "spin =\u00A0'adaptive'", "copied from a web page"},
		{"a no-break space as indentation", "spin = 'adaptive'", "\u00A0spin = 'adaptive'", "copied from a web page"},
		{"a path of Windows", "dir = 'exchange-data'", `dir = "C:\exchange\day"`, "use single ones"},
		{"no value", "spin = 'adaptive'", "spin =", "no value after ="},
		{"no equals sign", "spin = 'adaptive'", "spin 'adaptive'", "is neither KEY = VALUE nor [TABLE]"},
		{"a number as text", "orders = 8000000", "orders = '8000000'", "a whole number is needed, without quotation marks"},
		{"a text as number", "feed_session = 'DAY0000001'", "feed_session = 20261218", "a text is needed"},
		{"neither true nor false", "realtime = true", "realtime = 'yes'", "true or false is needed"},
		{"a mistyped key", "spin = 'adaptive'", "spinn = 'adaptive'", `unknown key "spinn"; did you mean spin?`},
		{"a mistyped key of a table", "log_bytes =", "logbytes =", `unknown key "limits.logbytes"; did you mean log_bytes?`},
		{"a key in another table", "log_bytes =", "durability = 'disk'\nlog_bytes =", "it belongs above the first table"},
		{"a key without its table", "spin = 'adaptive'", "log_bytes = 1", "it belongs below [limits]"},
		{"one bracket", "[[members]]" + memberID + "2", "[members]\nid = 2", "write [[members]]"},
		{"one bracket less behind", "[[members]]" + memberID + "2", "[[members]\nid = 2", "write [[members]]"},
		{"a blank in the cluster's name", "cluster = 'exchange'", "cluster = 'my exchange'", "without blanks"},
		{"an unknown participant", "participant = 'FIRM1'", "participant = 'FIRM'", "choose one of: FIRM1, FIRM2"},
		{"a session's own setting", "time_precision = ''", "time_precision = 'ns'", "choose one of: ms, us"},
		{"who serves", "serve = 'all'", "serve = 'followers'", "choose one of: all, leader"},
		{"the same key twice", "provider = 'shm'", "dir = 'other'", "dir is already set in line "},
		{"a table twice", "[timing]", "[feed]", "feed is already set in line "},
		{"yes", "realtime = true", "realtime = yes", "true or false is needed"},
		{"a number with a unit", "orders = 8000000", "orders = 8M", "a whole number is needed"},
		{"a home directory", "dir = 'exchange-data'", "dir = '~/exchange'", "only a shell expands ~"},
		{"an address with a letter missing", "'127.0.0.1:9152'", "'127.0.0:9152'", "has no IP address before the colon"},
		{"a port alone", "http = '127.0.0.1:9151'", "http = '9151'", "is not HOST:PORT"},
		{"an account", "username = 'OUCH1'", "username = 'OUCH-ONE'", "1 to 6 letters and digits"},
		{"no quote currency", "quote_currency = 'USD'", "quote_currency = 'dollars'", "capital letters"},
	} {
		t.Run(c.name, func(t *testing.T) {
			text := defaults(t)
			line := number(t, text, c.from)
			_, err := Load(write(t, strings.Replace(text, c.from, c.to, 1)))
			var all *Error
			if !errors.As(err, &all) || len(all.Problems) != 1 || !strings.Contains(all.Problems[0].Text, c.says) || all.Problems[0].Line != line {
				t.Fatalf("line %d should say %q:\n%v", line, c.says, err)
			}
		})
	}
}

// Everything that is wrong is told at once, in the file's order, whatever kind of mistake it is.
func TestAllMistakesAtOnce(t *testing.T) {
	text := defaults(t)
	var want []string
	for _, c := range []struct{ from, to, says string }{
		{"provider = 'shm'", "provider = 'pigeon'", "choose one of"}, {"spin = 'adaptive'", "spin = adaptive", "quotation marks"},
		{"'127.0.0.1:9151'", "'127.0.0.1:99151'", "65535"}, {"lot = 1", "lot = 0", `lot "0"`}, {"participants = ['FIRM1', 'FIRM2']", "participants = ['FIRM1', 'FIRM2'", "does not end"},
		{"logon_timeout = '10s'", "logon_timeout = 10", "needs its unit"}, {"write_timeout = '10s'", "write_timeout = 10", "needs its unit"},
		{"max_snapshots = 64", "max_snapshot = 64", "did you mean max_snapshots?"}, {"log_bytes = 4194304", "log_bytes = 1000", "it must lie in"},
	} {
		want = append(want, fmt.Sprintf("line %d: ", number(t, text, c.from)), c.says)
		text = strings.Replace(text, c.from, c.to, 1)
	}
	_, err := Load(write(t, text))
	var all *Error
	if !errors.As(err, &all) {
		t.Fatal(err)
	}
	if len(all.Problems) != len(want)/2 {
		t.Errorf("%d errors, want %d", len(all.Problems), len(want)/2)
	}
	for i := 0; i+1 < len(want); i += 2 {
		if !strings.Contains(err.Error(), want[i]) || !strings.Contains(err.Error(), want[i+1]) {
			t.Errorf("%s%s: missing", want[i], want[i+1])
		}
	}
	last := 0
	for _, p := range all.Problems {
		if p.Line < last {
			t.Errorf("line %d behind line %d", p.Line, last)
		}
		last = p.Line
	}
	if t.Failed() {
		t.Log(err)
	}
}

// Where members are decides how they reach each other's memory.
func TestMembersOnSeveralHosts(t *testing.T) {
	for _, c := range []struct {
		name, provider string
		hosts          [3]string
		says           string
	}{
		{"one host", "shm", [3]string{"127.0.0.1", "127.0.0.1", "127.0.0.1"}, ""},
		{"loopback addresses", "shm", [3]string{"127.0.0.1", "127.0.0.2", "localhost"}, ""},
		{"one host by its address", "shm", [3]string{"192.0.2.1", "192.0.2.1", "192.0.2.1"}, ""},
		{"several hosts over shm", "shm", [3]string{"192.0.2.1", "192.0.2.2", "192.0.2.3"}, "shm reaches processes of one host"},
		{"one elsewhere over shm", "shm", [3]string{"127.0.0.1", "127.0.0.1", "192.0.2.3"}, "shm reaches processes of one host"},
		{"several hosts", "tcp", [3]string{"192.0.2.1", "192.0.2.2", "192.0.2.3"}, ""},
		{"loopback among several hosts", "tcp", [3]string{"127.0.0.1", "192.0.2.2", "192.0.2.3"}, "members on other hosts cannot reach it"},
		{"every address of one host", "tcp", [3]string{"0.0.0.0", "0.0.0.0", "0.0.0.0"}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			cfg := Default()
			cfg.Provider, cfg.Gateway.AllowPlain, cfg.Feed.AllowPlain, cfg.Web.AllowPlain, cfg.Replication.AllowPlain = c.provider, true, true, true, true
			for i, host := range c.hosts {
				cfg.Members[i] = MemberAt(host, 9100, i+1)
			}
			if err := cfg.Check(); (err == nil) != (c.says == "") || err != nil && !strings.Contains(err.Error(), c.says) {
				t.Errorf("it should say %q: %v", c.says, err)
			}
		})
	}
}

func TestHostsHaveTheirOwnPortsOnEveryAddress(t *testing.T) {
	for second, taken := range map[string]bool{"192.0.2.2": false, "192.0.2.1": true} {
		cfg := Default()
		cfg.Provider, cfg.Gateway.AllowPlain, cfg.Feed.AllowPlain, cfg.Web.AllowPlain, cfg.Replication.AllowPlain = "tcp", true, true, true, true
		for i, host := range []string{"192.0.2.1", second, "192.0.2.3"} {
			cfg.Members[i] = MemberAt(host, 9100, i+1)
			cfg.Members[i].HTTPPublic = ":8080"
		}
		if err := cfg.Check(); (err != nil) != taken || taken && !strings.Contains(err.Error(), "is used by") {
			t.Errorf("member 2 on %s: %v", second, err)
		}
	}
}

// What is unusual and works is taken.
func TestUnusualConfigurations(t *testing.T) {
	for _, c := range []struct{ from, to string }{
		{"symbol = 'ABC'", "symbol = 'ÄÖ€'"}, {"heartbeat_min = '1s'", "heartbeat_min = '0s'"}, {"cancel_grace = '10s'", "cancel_grace = 0"},
		{"participants = ['FIRM1', 'FIRM2']", "participants = ['FIRM1', 'FIRM2', 'FIRM1', 'A firm with a long name and branches']"}, {"'127.0.0.1:9151'", "'localhost:9151'"},
	} {
		text := defaults(t)
		number(t, text, c.from)
		if _, err := Load(write(t, strings.Replace(text, c.from, c.to, 1))); err != nil {
			t.Errorf("%s: %v", c.to, err)
		}
	}
}

// A file that is no configuration at all is refused in a few lines.
func TestAnotherKindOfFile(t *testing.T) {
	for name, text := range map[string]string{
		"empty": "", "JSON": "{\n \"cluster\": \"demo\",\n \"replicas\": [\n {\"id\": 1}\n ]\n}\n", "prose": strings.Repeat("To be, or not to be\n", 5000), "binary": "\x00\x01\x02\n\x00",
	} {
		_, err := Load(write(t, text))
		if err == nil || len(err.Error()) > 20_000 {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// What is wrong with accounts is told by name.
func TestBadAccountsAreExplained(t *testing.T) {
	hash := logon.HashPassword("P", logon.PassingHashCost)
	good := OUCHAccount{Username: "A1", Password: "p", Participant: "FIRM1"}
	for says, change := range map[string]func(*OUCHAccount){
		"username": func(a *OUCHAccount) { a.Username = "TOOLONG" }, "each once": func(a *OUCHAccount) { a.Username = "b1" },
		"password": func(a *OUCHAccount) { a.Password = "12345678901" }, "firm": func(a *OUCHAccount) { a.Firm = "FIVES" },
		"self_trade": func(a *OUCHAccount) { a.SelfTrade = "maybe" },
		"max_rate":   func(a *OUCHAccount) { a.MaxRate = -1 }, "not in participants": func(a *OUCHAccount) { a.Participant = "X" },
	} {
		c := Default()
		bad := good
		change(&bad)
		c.OUCHAccounts = []OUCHAccount{{Username: "B1", Password: "p", Participant: "FIRM2"}, bad}
		if err := c.Check(); err == nil || !strings.Contains(err.Error(), says) || !strings.Contains(err.Error(), "ouch_accounts") {
			t.Errorf("%s: %v", says, err)
		}
		if says != "password" {
			c.OUCHAccounts[1].Password, c.OUCHAccounts[1].PasswordHash = "", hash
			if err := c.Check(); err == nil || !strings.Contains(err.Error(), says) {
				t.Errorf("%s, with password_hash: %v", says, err)
			}
		}
		c.OUCHAccounts[1] = good
		if err := c.Check(); err != nil {
			t.Error(fmt.Errorf("a good account: %w", err))
		}
	}
}

func TestAHeaderAfterDottedKeysOfItsTableIsOneClearError(t *testing.T) {
	text := "gateway.serve = 'all'\n" + defaults(t)
	_, err := Load(write(t, text))
	var all *Error
	if !errors.As(err, &all) || len(all.Problems) != 1 {
		t.Fatalf("want one problem:\n%v", err)
	}
	problem := all.Problems[0]
	if problem.Line != number(t, text, "[gateway]") ||
		!strings.Contains(problem.Text, "[gateway] cannot follow gateway.serve in line 1") {
		t.Fatal(err)
	}
}
