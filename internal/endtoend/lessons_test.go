//go:build long

package endtoend

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"exchange/internal/admin"
	"exchange/internal/client/rest"
	"exchange/internal/cluster"
	"exchange/internal/demo"
	"exchange/internal/testnet"
	"exchange/internal/testprogram"
)

// course runs one lesson after the other in the same directory.
type course struct {
	*testing.T
	dir, path string
	flags     []string
	// The next four are those of the last lesson.
	file    *cluster.File
	said    *lockedBuffer
	process *os.Process
	stop    func()
}

// classHead has a ranking, so a demo with a directory keeps the market.
const classHead = "[demo]\nranking = 'USD'\n[[instruments]]\nsymbol = 'ABC'\ntick = '0.01'\nlot = 1\n"

func newCourse(t *testing.T, flags ...string) *course {
	needShm(t)
	home := t.TempDir()
	c := &course{T: t, dir: filepath.Join(home, "class"), path: filepath.Join(home, "class.toml"), stop: func() {},
		flags: append([]string{"--replicas", "1", "--quiet", "--heartbeat", steadyHeartbeat.String()}, flags...)}
	t.Cleanup(func() {
		c.stop()
		if t.Failed() {
			text, _ := os.ReadFile(c.path)
			t.Logf("the file:\n%s\nthe demo's output:\n%s", text, c.said)
		}
	})
	return c
}

// launch ends the lesson that runs by Ctrl-C, and starts the demo with a file.
func (c *course) launch(text string) {
	c.Helper()
	c.stop()
	writeFiles(c.T, filepath.Dir(c.path), map[string]string{filepath.Base(c.path): text})
	ctx, interrupt := context.WithCancel(context.Background())
	args := append([]string{"demo", "--market", c.path, "--dir", c.dir}, c.flags...)
	command := testprogram.Command(ctx, program, args...)
	c.said = new(lockedBuffer)
	command.Stdout, command.Stderr = c.said, c.said
	cluster.NoteStart(c.dir) // a busy host may start the demo long after the wait
	if err := command.Start(); err != nil {
		c.Fatal(err)
	}
	c.process = command.Process
	c.stop = func() {
		interrupt()
		_ = command.Wait() // the error is that of the context, or of a refusal
	}
}

// try begins a lesson, and returns the refusal as `demo wait` reports it.
func (c *course) try(text string) (err error) {
	c.Helper()
	c.launch(text)
	c.file, err = demo.Wait(c.Context(), c.dir)
	return err
}

func (c *course) begin(text string) {
	c.Helper()
	if err := c.try(text); err != nil {
		c.Fatal(err)
	}
}

func (c *course) refuses(text, says string) {
	c.Helper()
	if err := c.try(text); err == nil || !strings.Contains(err.Error(), says) {
		c.Fatalf("the start gives %v, and should say %q", err, says)
	}
}

func (c *course) reset() {
	c.Helper()
	var err error
	c.file, err = demo.Reset(c.Context(), c.dir)
	if err != nil {
		c.Fatal(err)
	}
}

func (c *course) admin(line string) string {
	c.Helper()
	return succeeds(c.T, "", append(strings.Fields("admin "+line), "--dir", c.dir)...)
}

// ask is admin without a process, for the answers that a test needs often.
func (c *course) ask(route string, request url.Values) admin.Answer {
	c.Helper()
	answer, err := demoClient(c.file, c.dir).Perform(map[int]string{1: c.file.Replicas[0].HTTP}, admin.At(route), request)
	if err != nil {
		c.Fatal(err)
	}
	return answer
}

func (c *course) lists(line string, patterns ...string) {
	c.Helper()
	said := c.admin(line)
	for _, pattern := range patterns {
		if absent, is := strings.CutPrefix(pattern, "!"); regexp.MustCompile(absent).MatchString(said) == is {
			c.Errorf("admin %s does not fit %s:\n%s", line, pattern, said)
		}
	}
}

// handout is what a team reads from its handout. A login that it lacks is empty.
type handout struct {
	text, funds           string
	key                   rest.Key
	sender, fixPassword   string
	account, ouchPassword string
}

func (c *course) handout(team string) handout {
	text, _ := os.ReadFile(filepath.Join(c.dir, "handouts", team+".txt"))
	find := func(pattern string) string {
		if found := regexp.MustCompile(pattern).FindSubmatch(text); found != nil {
			return string(found[1])
		}
		return ""
	}
	return handout{text: string(text), funds: find(`  funds +(.*)`),
		key: rest.Key{Key: find(`  key +(\S+)`), Secret: find(`  secret +(\S+)`),
			Passphrase: find(`  passphrase +(\S+)`)},
		sender: find(`49=(\S+)`), fixPassword: find(`554=(\S+)`),
		account: find(`username (\S+),`), ouchPassword: find(`, password (\S+)`)}
}

// dollars returns the balance that a key reaches; empty: the key is refused.
func (c *course) dollars(key rest.Key) string {
	c.Helper()
	var account rest.Account
	_, err := rest.New(key, "http://"+c.file.Replicas[0].HTTP).Do(c.Context(), "GET", "/accounts/USD", nil, &account)
	if refusal, is := errors.AsType[*rest.Error](err); is && refusal.Status == http.StatusUnauthorized {
		return ""
	} else if err != nil {
		c.Fatal(err)
	}
	whole, _, _ := strings.Cut(account.Balance, ".")
	return whole
}

func (c *course) trade(team, side, size, price string) {
	c.Helper()
	_, err := rest.New(c.handout(team).key, "http://"+c.file.Replicas[0].HTTP).Create(c.Context(),
		rest.NewOrder{ProductID: "ABC-USD", Side: side, Size: size, Price: price})
	if err != nil {
		c.Fatal(err)
	}
}

func TestEditsOfTheReferenceDataMeetTheOperatorsCommands(t *testing.T) {
	const def = "[[instruments]]\nsymbol = 'DEF'\ntick = '0.01'\nlot = 1\n"
	const teams = "[[firms]]\nname = 'TEAM'\ncount = 2\nfunds = { USD = 1000, ABC = 10 }\n"
	flows := func(symbols ...string) (text string) {
		for _, symbol := range symbols {
			text += "[[flows]]\nsymbol = '" + symbol + "'\nspeed = 0.01\n"
		}
		return text
	}
	c := newCourse(t, "--replicas", "3")
	c.begin("[funds]\nrequire_cover = true\n" + classHead + "max_qty = 500\n" + def + teams +
		"max_open_orders = 5\n" + flows("DEF"))
	c.trade("TEAM1", "sell", "5", "150.01")
	c.admin("instrument change ABC --collar 90%")
	c.admin("instrument add OWN --tick 0.01")
	c.admin("participant change TEAM2 --max-position 77")

	edited := strings.Replace(classHead, "0.01", "0.05", 1) + "reference_price = '200'\nmaker_fee = '0.1%'\n" +
		"taker_fee = '0.2%'\nfees_to = 'HOUSE'\n" + def + teams + "max_open_orders = 9\n[[firms]]\nname = 'HOUSE'\n" +
		"[day]\nbegins_at = '03:00'\n"
	c.begin(edited + flows("ABC"))
	c.lists("export", `tick = '0.05'`, `collar = '90%'`, `symbol = 'OWN'`, `taker_fee = '0.2%'`, `max_position = '?77`,
		`max_open_orders = '?9`, `!max_open_orders = '?5`, `!max_qty`, `begins_at = '03:00'`)
	c.lists("instrument list", `!(?i)pending`, `DEF +0.01 +1 +\S+ +trading +0 `)
	c.lists("export", `HOUSE"\]\nwithout_cover = '?true`)
	c.lists("balances --value-in USD", `ABC +(19|20)\d\.`)
	if status := succeeds(t, "", "status", "--dir", c.dir); strings.Contains(status, "differ") {
		t.Error(status)
	}
	c.admin("instrument remove DEF --yes")
	before := c.admin("export")

	const moved = "[[ouch_accounts]]\nusername = 'team1'\npassword = 'x'\nparticipant = 'TEAM2'\n"
	for text, says := range map[string]string{
		edited + "[web]\nquote_currency = 'EUR'\n":              "EUR",
		"feed_session = 'WEEK2'\n" + edited:                     "feed_session was DAY0000001",
		strings.Replace(edited, "'200'", "'65000'", 1):          "price_decimals = 4",
		strings.Replace(edited, "ABC = 10", "abc = 10", 1):      "did you mean ABC",
		edited + "[[actions]]\nat = '1h'\nadmin = 'halt ACB'\n": `no instrument "ACB"`,
		edited + moved: "belongs to TEAM1",
	} {
		c.refuses(text, says)
	}
	c.begin(edited + flows("DEF"))
	c.said.wait(t, "the flow of DEF does not run", 1)
	if after := c.admin("export"); after != before {
		t.Errorf("after the refusals the market has\n%s\nand had\n%s", after, before)
	}
}

func TestNoEditTakesWhatATeamOwns(t *testing.T) {
	class := func(funds string) string {
		return classHead + "[[instruments]]\nsymbol = 'DEF'\ntick = '0.01'\n" +
			"[[firms]]\nname = 'TEAM'\ncount = 2\nfunds = {" + funds + "}\n"
	}
	withoutABC := strings.Replace(class("USD = 1000"), "'ABC'", "'GHI'", 1)
	c := newCourse(t)
	c.begin(class("USD = 1000, ABC = 10"))
	c.trade("TEAM1", "sell", "10", "90")
	c.trade("TEAM2", "buy", "10", "90")
	c.admin("participant add LATE")
	c.refuses(class("USD = 500, ABC = 10"), "the funds of TEAM2 are 500 USD lower, but the firm has only 100")
	c.refuses(withoutABC, "the funds of TEAM1 are 10 ABC lower")
	c.refuses(class("USD = 1000, ABC = 10")+"[[firms]]\nname = 'LATE'\n", "an operator has added a participant LATE")
	c.begin(class("USD = 1000, ABC = 10"))
	c.admin("deposit TEAM1 ABC 10 --id gift")
	c.refuses(withoutABC, "TEAM2 owns 20 ABC")
	c.begin(class("USD = 1000, ABC = 10"))
	c.lists("balances", `TEAM1 +USD +1900 `, `TEAM2 +ABC +20 `)
	c.reset()
	c.begin(withoutABC)
	c.lists("balances", `TEAM1 +USD +1000 `, `!TEAM. +ABC`)
}

func TestAHandoutFollowsTheOperator(t *testing.T) {
	c := newCourse(t)
	c.begin(classHead + "[[firms]]\nname = 'TEAM'\nfunds = { USD = 1000 }\n")
	first := c.handout("TEAM")
	c.admin("account change TEAM --generate-password")
	awaitText := func(text string) {
		testnet.Until(t, func() bool { return strings.Contains(c.handout("TEAM").text, text) }, "the handout: %s", text)
	}
	awaitText("changed your account TEAM")
	c.admin("key remove " + first.key.Key)
	awaitText("removed your API key")
	if now := c.handout("TEAM"); now.key.Secret+now.ouchPassword != "" || now.fixPassword != first.fixPassword {
		t.Error(now.text)
	}
}

func TestOnlyAMarketThatHasOpenedIsKept(t *testing.T) {
	const class = classHead + "[[firms]]\nname = 'TEAM'\nfunds = { USD = 1000 }\n"
	c := newCourse(t)
	c.refuses(class+"[[actions]]\nat = '0s'\nadmin = 'withdraw TEAM USD 2000'\n", "the action at 0s has failed")
	c.stop()
	if left, err := os.ReadDir(c.dir); !os.IsNotExist(err) {
		t.Fatalf("a first start that failed has left %v", left)
	}

	// The second run of the action fails, so the demo ends during a reset.
	writeFiles(t, filepath.Dir(c.path), map[string]string{"more.csv": "symbol,tick\nDEF,0.01\n"})
	c.begin(class + "[[actions]]\nat = '0s'\nadmin = 'instrument import more.csv'\n")
	first := c.handout("TEAM")
	c.admin("deposit TEAM USD 5 --id gift")
	_ = os.Remove(filepath.Join(filepath.Dir(c.path), "more.csv"))
	if _, err := demo.Reset(t.Context(), c.dir); err == nil {
		t.Fatal("the reset has not failed")
	}
	refused(t, exitFailed, []string{"demo", "wait", "--dir", c.dir, "--timeout", "1h"}, "the demo has failed: reset")
	c.begin(class)
	if now := c.handout("TEAM"); c.dollars(first.key) != "1000" || now.fixPassword != first.fixPassword {
		t.Errorf("after an interrupted reset the team has %q USD, and the handout\n%s", c.dollars(first.key), now.text)
	}
	c.stop()
	refused(t, exitFailed, []string{"demo", "wait", "--dir", c.dir, "--timeout", "1h"}, "the demo has ended")
}
