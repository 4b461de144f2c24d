//go:build long

package endtoend

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"exchange/internal/client/desk"
	"exchange/internal/client/rest"
	"exchange/internal/cluster"
)

// startMarket runs the demo of a market file until the test ends.
func startMarket(t *testing.T, args ...string) (dir string, f cluster.File, said *lockedBuffer) {
	t.Helper()
	d := launchDemo(t, append([]string{"--quiet"}, args...)...)
	return d.dir, d.file, d.said
}

// writeMarket writes a market with the instrument ABC and more, beside a file opening.csv.
func writeMarket(t *testing.T, more string) string {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"market.toml": "[[instruments]]\nsymbol = 'ABC'\ntick = '0.01'\nlot = 1\n" + more,
		"opening.csv": "action,id,side,quantity,price\nadd,1,buy,10,9.99\nadd,2,sell,10,10.01\nadd,3,sell,20,10.02\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return filepath.Join(dir, "market.toml")
}

func TestResetGivesTheSameMarket(t *testing.T) {
	market := writeMarket(t, `[demo]
seed = 'test'
[funds]
require_cover = true
[[firms]]
name = 'BOT'
funds = { USD = 1000 }
[[flows]]
symbol = 'ABC'
file = 'opening.csv'`)
	dir, first, _ := startMarket(t, "--market", market, "--replicas", "1", "--nats")
	opening := booksOf(t, dir)
	if displayed(opening) != "ABC B 99900 10\nABC S 100100 10\nABC S 100200 20\n" {
		t.Errorf("the opening book is\n%s", opening)
	}
	buy := func() rest.Order {
		order, err := rest.New(rest.KeyOf(first.APIKeys[0]), "http://"+first.Replicas[0].HTTP).Create(t.Context(),
			rest.NewOrder{ProductID: "ABC-USD", Side: "buy", Price: "10.02", Size: "15", ClientOID: "the-same"})
		if err != nil || order.FilledSize != "15" {
			t.Fatal(order, err)
		}
		return order
	}
	same := func(f cluster.File) {
		t.Helper()
		f.Replicas[0].PID = first.Replicas[0].PID
		if !reflect.DeepEqual(f, first) {
			t.Errorf("after a reset the demo is\n%+v\nand was\n%+v", f, first)
		}
		if got := booksOf(t, dir); got != opening {
			t.Errorf("after a reset the book is\n%sand was\n%s", got, opening)
		}
	}
	id := buy().ID
	succeeds(t, "action,id,side,quantity,price\nadd,1,buy,1,1\n", "play", "-", "--symbol", "ABC", "--dir", dir)
	succeeds(t, "", "admin", "halt", "--dir", dir)
	same(decoded[cluster.File](t, succeeds(t, "", "demo", "reset", "--dir", dir, "--json")))
	if again := buy().ID; again != id {
		t.Errorf("the first order is %s, and was %s", again, id)
	}
	ranking := succeeds(t, "", "admin", "balances", "--value-in", "USD", "--dir", dir)
	if !regexp.MustCompile(`1 +BOT +1000.10\n`).MatchString(ranking) { // 10 of its shares have gained a cent
		t.Errorf("the ranking is\n%s", ranking)
	}
	for _, c := range []struct {
		method, origin string
		status         int
	}{{"GET", "", 405}, {"POST", "https://example.com", 403}} {
		if answer, body := request(t, c.method, first.Page+"demo/reset", map[string]string{"Origin": c.origin}); answer.StatusCode != c.status {
			t.Errorf("%+v: %s %s", c, answer.Status, body)
		}
	}
	_, body := request(t, "POST", first.Page+"demo/reset", nil)
	same(decoded[cluster.File](t, body))

	if _, second, _ := startMarket(t, "--market", market, "--replicas", "1"); !reflect.DeepEqual(second.APIKeys, first.APIKeys) ||
		!reflect.DeepEqual(second.FIXSessions, first.FIXSessions) || *second.Operator != *first.Operator {
		t.Errorf("another demo of the file has other credentials: %+v", second)
	}
}

func TestAFilesMarketContinuesOnlyWithAFile(t *testing.T) {
	needShm(t)
	const flow = "[[flows]]\nsymbol = 'ABC'\nfile = 'opening.csv'\n"
	const firm = "[[firms]]\nname = 'TEAM'\n"
	demo := []string{"demo", "--dir", filepath.Join(t.TempDir(), "class"), "--replicas", "1", "--durability", "disk",
		"--quiet", "--heartbeat", "100ms", "--for", "1ms"}
	with := func(text string) []string { return append(demo, "--market", writeMarket(t, text)) }
	succeeds(t, "", with(firm+flow)...)
	refused(t, exitCannotRun, demo, "continue it with --market")
	refused(t, exitCannotRun, with(firm+"[demo]\nseed = 'new'"), "do not follow from this seed")
	succeeds(t, "", with(firm)...)
	succeeds(t, "", with(firm+flow)...) // the flow logs in again
}

func TestActionsComeInTheirOrder(t *testing.T) {
	dir, _, said := startMarket(t, "--restart-after", "10ms", "--market", writeMarket(t, `[[actions]]
at = '3ms'
leader = 'kill'
[[actions]]
at = '1ms'
admin = 'halt ABC'
[[actions]]
at = '2ms'
leader = 'stall'
for = '10ms'
[[actions]]
at = '4ms'
admin = 'trade cancel 4711'`))
	said.wait(t, "the action at 4ms has failed", 1)
	if !regexp.MustCompile(`(?s)at 1ms: admin halt ABC.*at 2ms: .*is stalled.*at 3ms: .*was killed`).MatchString(said.String()) {
		t.Error("the actions are not in their order")
	}
	if list := succeeds(t, "", "admin", "instrument", "list", "--dir", dir); !regexp.MustCompile(`ABC .* halted `).MatchString(list) {
		t.Error(list)
	}
	for line, says := range map[string]string{"hlat": "no such command", "halt --now": "unknown flag", "block": "1 arg",
		"halt ABD": "did you mean ABC", "block NOBODY": "no participant", "phase ABC shut": "shut"} {
		refused(t, exitCannotRun, []string{"demo", "--market", writeMarket(t, "[[actions]]\nat = '1h'\nadmin = '"+line+"'")}, says)
	}
}

func TestCounterpartyFollowsItsTable(t *testing.T) {
	dir, _, _ := startMarket(t, "--market", "certification", "--replicas", "1")
	c := programCommand("client", "--dir", dir, "--json")
	var said lockedBuffer
	c.Stdout = &said
	in, _ := c.StdinPipe()
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	// The rows are entered from the worst price to the best, so that none waits behind another.
	var want []string
	for _, row := range [][2]string{
		{"buy CERT 100@96.99", ""}, {"sell CERT 100@103.01", ""},
		{"buy CERT 101@97.00", "50@97.00"}, {"sell CERT 100@103.00", "50@103.00"},
		{"buy CERT 100@98.00", "33@98.00 33@98.00 34@98.00"}, {"sell CERT 2@102.00", "1@102.00 1@102.00"},
		{"buy CERT 100@99.00", "100@99.00"}, {"sell CERT 100@101.00", "100@101.00"}, {"sell CERT 7@98.00", "7@98.00"},
	} {
		fmt.Fprintln(in, row[0])
		want = append(want, strings.Fields(row[1])...)
		said.wait(t, `"event":"filled"`, len(want))
	}
	in.Close()
	if c.Wait() != nil {
		t.Fatal(said.String())
	}
	var got []string
	for events := json.NewDecoder(strings.NewReader(said.String())); events.More(); {
		var e desk.Event
		if err := events.Decode(&e); err != nil {
			t.Fatal(err)
		} else if e.Kind == "filled" {
			got = append(got, e.LastQuantity+"@"+e.LastPrice)
		}
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("fills %v\nwant  %v", got, want)
	}
	for _, protocol := range []string{"--sender=CLIENT1", "--ouch=demo"} {
		if out, _, status := run(t, "buy HALT 1@1", "client", protocol, "--json", "--fail-on-reject", "--dir", dir); status != exitFailed ||
			!strings.Contains(out, `"event":"rejected"`) {
			t.Errorf("%s: status %d:\n%s", protocol, status, out)
		}
	}
}

func TestAHandoutNamesTheFIXVersionOfItsSession(t *testing.T) {
	dir, _, _ := startMarket(t, "--replicas", "1", "--market", writeMarket(t, `[[firms]]
name = 'NEW'
[[firms]]
name = 'OLD'
[[fix_sessions]]
sender = 'OLD'
target = 'EXCHANGE'
participant = 'OLD'
version = 'FIX.4.2'`))
	for firm, version := range map[string]string{"NEW": "FIX.4.4", "OLD": "FIX.4.2"} {
		handout, err := os.ReadFile(filepath.Join(dir, "handouts", firm+".txt"))
		if !strings.Contains(string(handout), "\n"+version+"\n") {
			t.Errorf("want %s: %v\n%s", version, err, handout)
		}
	}
}

// The second loopback address stands for a network.
func TestClass(t *testing.T) {
	const host = "127.0.0.2"
	if l, err := net.Listen("tcp", host+":0"); err != nil && os.Getenv("CI") == "" {
		t.Skip(err)
	} else if err == nil {
		l.Close()
	}
	dir, f, said := startMarket(t, "--market", "class", "--replicas", "1", "--listen", host)
	path := filepath.Join(dir, "handouts", "TEAM07.txt")
	handout, _ := os.ReadFile(path)
	if all, _ := os.ReadDir(filepath.Dir(path)); len(all) != 60 || strings.Contains(string(handout), f.Operator.Password) {
		t.Fatalf("%d handouts, like:\n%s", len(all), handout)
	}
	field := func(name string) string {
		return regexp.MustCompile(`(?m)^  ` + name + ` +(\S+)`).FindStringSubmatch(string(handout))[1]
	}
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(handout)
	key := rest.Key{Key: field("key"), Secret: field("secret"), Passphrase: field("passphrase")}
	team := rest.New(key, field("REST"))
	team.HTTP = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: trusted}}}
	if order, err := team.Create(t.Context(), rest.NewOrder{ProductID: "ABC-USD", Side: "buy", Type: "market", Size: "5"}); err != nil ||
		order.FilledSize != "5" {
		t.Errorf("%+v, %v", order, err)
	}
	password := regexp.MustCompile(`554=(\S+)`).FindStringSubmatch(string(handout))[1]
	succeeds(t, "sell DEF 1@market", "client", "--fix", field("addresses"), "--sender", "TEAM07", "--username", "TEAM07",
		"--password", password, "--tls-authority", path, "--fail-on-reject")

	ask := func(method, url string) (int, string) {
		r, _ := http.NewRequest(method, url, nil)
		answer, err := team.HTTP.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		body, _ := io.ReadAll(answer.Body)
		return answer.StatusCode, string(body)
	}
	for name, want := range map[string]string{"products": `"ABC-USD"`, "reference": "CB-ACCESS-SIGN"} {
		if _, body := ask("GET", field(name)); !strings.Contains(body, want) {
			t.Errorf("the handout's address for %s has no %s: %s", name, want, body)
		}
	}
	page, replica := field("page"), field("REST")
	if _, body := ask("GET", page+"page/market"); strings.Count(body, `"rank"`) != 60 {
		t.Errorf("the ranking: %s", body)
	}
	if _, body := ask("GET", page+"page/cluster"); strings.Contains(body, "token") || !strings.Contains(body, replica) {
		t.Errorf("the page's cluster: %s", body)
	}
	for _, route := range []string{"POST " + page + "demo/reset", "GET " + page + "demo/ready", "POST " + page + "demo/kill",
		"POST " + page + "demo/key", "POST " + replica + "/v1/halt?operator=x", "GET " + replica + "/v1/export"} {
		method, url, _ := strings.Cut(route, " ")
		if status, body := ask(method, url); status < 400 {
			t.Errorf("%s: %d %s", route, status, body)
		}
	}
	_, adminPort, err := net.SplitHostPort(f.Replicas[0].Admin)
	if err != nil {
		t.Fatal(err)
	}
	if conn, err := net.Dial("tcp", host+":"+adminPort); err == nil {
		conn.Close()
		t.Error("the port admin is on the network")
	}
	said.wait(t, "kill -9", 1)
	if strings.Contains(said.String(), f.APIKeys[0].Secret) ||
		strings.Contains(said.String(), f.FIXSessions[0].Password) {
		t.Error("the demo shows a team's secrets")
	}

	t.Run("browser", func(t *testing.T) {
		succeeds(t, "", "admin", "halt", "--dir", dir) // on a busy host, drawing trades would delay the login
		b := openPage(t, needChromium(t), "about:blank")
		b.call("Security.setIgnoreCertificateErrors", map[string]any{"ignore": true}, nil) // as a student accepts it
		b.call("Page.navigate", map[string]any{"url": page}, nil)
		b.has("#source", "^Live from replica 1")
		b.until("document.querySelector('#leader').hidden")
		b.eval("document.querySelector('#account').click()")
		b.eval("document.querySelector('#login-key').value = '" + key.Key + "'")
		b.eval("document.querySelector('#login-secret').value = '" + key.Secret + "'")
		b.enter("#login-passphrase", key.Passphrase)
		b.has("#firm", "Logged in as TEAM07")
		b.eval("window.old = true")
		succeeds(t, "", "demo", "reset", "--dir", dir) // the page loads itself again
		b.until("!window.old && document.querySelector('#ranking [aria-current]')?.textContent.includes('TEAM07') === true")
	})
}
