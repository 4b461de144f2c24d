//go:build long

package endtoend

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"exchange/book"
	"exchange/consensus/journal"
	"exchange/internal/admin"
	"exchange/internal/client"
	"exchange/internal/config"
	"exchange/internal/localcluster"
	"exchange/internal/logon"
	"exchange/internal/replicaapi"
	"exchange/internal/testprogram"
)

// oldVenue is a cluster from the last release's `config init`. ANN and BOB are pre-funded, and BANK
// trades on credit. Each firm has a session with its name, and one whose name ends with DESK.
type oldVenue struct {
	*served
	secure *tls.Config
}

// installOlder runs `config init` of the last release, and adapts its files to one test machine.
func installOlder(t *testing.T) *oldVenue {
	if *olderProgram == "" {
		t.Skip("it needs -older-exchange PROGRAM; .ci/run upgrade builds that")
	}
	v := &oldVenue{served: &served{t: t, program: *olderProgram, cfg: map[int]config.Config{}, file: map[int]string{},
		process: map[int]*localcluster.Process{}, log: map[int]logFile{}, addresses: map[int]string{}}}
	t.Cleanup(journal.Sweep)
	venue, hosts := t.TempDir(), []string{"127.0.0.1", "127.0.0.2", "127.0.0.3"}
	v.older("config", "init", "--hosts", strings.Join(hosts, ","), "--out", venue)
	base := testprogram.BasePort(t, hosts...)
	// The files use ports from 9101 to 9253. The test has only a hundred.
	movePort := func(port string) string {
		n, _ := strconv.Atoi(port[1:5])
		return fmt.Sprint(":", base+(n-9100)/10*4+n%10, `"`)
	}
	for i, host := range hosts {
		id, folder := i+1, filepath.Join(venue, host)
		v.file[id] = filepath.Join(folder, fmt.Sprintf("replica-%d.toml", id))
		text, err := os.ReadFile(v.file[id])
		if err != nil {
			t.Fatal(err)
		}
		moved := regexp.MustCompile(`:9\d{3}"`).ReplaceAllStringFunc(string(text), movePort)
		moved = strings.NewReplacer("/etc/exchange", folder, "/var/lib/exchange", folder+"/data").Replace(moved)
		moved += fmt.Sprintf("limits.orders = 262144\nlimits.client_ids = 1048576\nrecords.keep_free_bytes = 268435456\n"+
			"timing.heartbeat_interval = '%v'\ntiming.suspect_after = 'off'\nreplication.unreachable = '%v'\n",
			steadyHeartbeat, 30*steadyHeartbeat)
		writeFiles(t, folder, map[string]string{filepath.Base(v.file[id]): moved})
		cfg, err := config.Load(v.file[id])
		if err != nil {
			t.Fatalf("the last release's file is refused: %v", err)
		}
		v.cfg[id], v.addresses[id] = *cfg, cfg.Members[i].HTTP
	}
	authority, err := os.ReadFile(filepath.Join(venue, "authority.pem"))
	if err != nil {
		t.Fatal(err)
	}
	v.secure = &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "exchange"}
	v.secure.RootCAs.AppendCertsFromPEM(authority)

	v.begun.Store(true)
	v.startAll()
	v.older("found", "-c", v.file[1])
	v.olderAdmin("instrument add ABC --tick 0.01 --lot 1")
	hash := logon.HashPassword("secret", logon.PassingHashCost)
	for _, firm := range []string{"ANN", "BOB", "BANK"} {
		v.olderAdmin("participant add " + firm)
		for _, session := range []string{firm, firm + "DESK"} {
			v.olderAdmin("session add " + session + " --may-reset --participant " + firm + " --password-hash " + hash)
		}
	}
	v.olderAdmin("participant change BANK --without-cover")
	v.olderAdmin("deposit ANN USD 1000000000 --id 1")
	v.olderAdmin("deposit BOB USD 1000000000 --id 2")
	v.olderAdmin("deposit BOB ABC 1000 --id 3")
	return v
}

// older runs a command of the last release.
func (v *oldVenue) older(args ...string) {
	v.t.Helper()
	if out, err := exec.Command(*olderProgram, args...).CombinedOutput(); err != nil {
		v.t.Fatalf("%s: %v\n%s", args, err, out)
	}
}

func (v *oldVenue) olderAdmin(command string) {
	v.t.Helper()
	v.older(append(strings.Fields("admin "+command), "-c", v.file[1])...)
}

// stream starts a firm's client.
func (v *oldVenue) stream(firm string) *orderStream {
	return v.streamOrders(client.Credentials{Sender: firm, Target: "EXCHANGE", Password: "secret"}, "ABC",
		func(o *client.Options) { o.TLS = v.secure })
}

// enter sends an order of a firm's desk, and checks that the answers have some texts.
func (v *oldVenue) enter(firm, order string, answers ...string) {
	v.t.Helper()
	out, errs, _ := run(v.t, order+"\n", "client", "-c", v.file[1], "--sender", firm+"DESK", "--password", "secret")
	saysInOrder(v.t, out+errs, answers...)
}

// upgrade restarts a replica with the program under test, and makes it the leader.
func (v *oldVenue) upgrade(id int) {
	v.t.Helper()
	v.program = ""
	v.end(id)
	v.start(id)
	v.whole()
	v.until("the upgraded replica leads", func() bool {
		run(v.t, "", "admin", "switchover", "--to", strconv.Itoa(id), "-c", v.file[id])
		return v.leader(0) == id
	})
}

// untilLeader waits until the leader's status meets a condition.
func (v *oldVenue) untilLeader(what string, ok func(*replicaapi.Status) bool) {
	v.t.Helper()
	v.until(what, func() bool {
		survey := anyCluster.Look(v.addresses, false)
		return survey.Leader != 0 && ok(survey.Status(survey.Leader))
	})
}

// holding is an owner's amount of a currency.
type holding struct{ owner, currency string }

// unfunded stands as the owner for the column UNFUNDED of `admin balances`.
const unfunded = "UNFUNDED"

// holdings has whole amounts, which a float64 holds exactly.
type holdings map[holding]float64

// trade books a trade in ABC.
func (h holdings) trade(buyer, seller string, qty, price float64) {
	h[holding{buyer, "ABC"}] += qty
	h[holding{seller, "ABC"}] -= qty
	h[holding{buyer, "USD"}] -= qty * price
	h[holding{seller, "USD"}] += qty * price
}

// checkBalances compares `admin balances` with the wanted holdings, and checks that each currency
// adds up to its deposits.
func (v *oldVenue) checkBalances(want holdings) {
	v.t.Helper()
	out, errs, status := run(v.t, "", "admin", "balances", "--json", "-c", v.file[1])
	var answer admin.Balances
	if err := json.Unmarshal([]byte(out), &answer); err != nil || status != 0 {
		v.t.Fatalf("admin balances: status %d, %v\n%s%s", status, err, out, errs)
	}
	amount := func(text string) float64 {
		n, err := strconv.ParseFloat(text, 64)
		if err != nil {
			v.t.Fatalf("%v\n%s", err, out)
		}
		return n
	}
	got, sums := holdings{}, map[string]float64{}
	for _, b := range answer.Balances {
		got[holding{b.Participant, b.Currency}] = amount(b.Balance)
		sums[b.Currency] += amount(b.Balance)
	}
	for _, s := range answer.Currencies {
		got[holding{unfunded, s.Currency}] = amount(s.Unfunded)
		sum := sums[s.Currency]
		if amount(s.Balances) != sum || amount(s.Deposited) != sum+amount(s.Unfunded) {
			v.t.Errorf("%s does not add up:\n%s", s.Currency, out)
		}
	}
	maps.DeleteFunc(got, func(_ holding, n float64) bool { return n == 0 })
	if !maps.Equal(got, want) {
		v.t.Fatalf("the holdings are\n%v\nand should be\n%v", got, want)
	}
}

// While all three firms enter orders, BANK's good-till order trades under each mix of programs. The
// debt that BANK makes under the last release's rules stays in UNFUNDED, until the operator assigns
// it. Its later trades go to its own balances, and its payment settles both debts.
func TestAVenueWithAFirmOnCreditIsUpgraded(t *testing.T) {
	v := installOlder(t)
	u := &upgrading{served: v.served, streams: []*orderStream{v.stream("ANN"), v.stream("BOB"), v.stream("BANK")}}
	u.stop = keepTrading(t, u.streams)
	want := holdings{{"ANN", "USD"}: 1e9, {"BOB", "USD"}: 1e9, {"BOB", "ABC"}: 1000}
	v.checkBalances(want)
	v.enter("BANK", "buy ABC 100@11.00 gtc", "accepted")
	v.enter("BANK", "sell ABC 100@12.00 gtc", "accepted")
	u.others = 2
	tradeWithBank := func(bookedTo string) {
		t.Helper()
		u.trade()
		v.enter("BOB", "sell ABC 10@11.00 ioc", "filled")
		want.trade(bookedTo, "BOB", 10, 11)
		v.enter("ANN", "buy ABC 3@12.00 ioc", "filled")
		want.trade("ANN", bookedTo, 3, 12)
		v.checkBalances(want)
	}
	for id := 1; id <= 3; id++ {
		tradeWithBank(unfunded)
		v.upgrade(id)
	}
	v.untilLeader("the cluster version rises", func(s *replicaapi.Status) bool { return s.ClusterVersion == book.NewestVersion })
	v.checkBalances(want)
	tradeWithBank("BANK")

	// In each of the four rounds, BANK has got 7 ABC for 74 USD. Three of them are in UNFUNDED.
	v.says(0, "admin transfer BANK UNFUNDED USD 222 --id old-1")
	v.says(0, "admin transfer UNFUNDED BANK ABC 21 --id old-2")
	v.says(1, "admin withdraw BANK ABC 8 --id early")
	v.says(0, "admin deposit BANK USD 300 --id payment")
	v.says(0, "admin withdraw BANK ABC 8 --id delivery")
	maps.DeleteFunc(want, func(h holding, _ float64) bool { return h.owner == unfunded })
	want[holding{"BANK", "USD"}], want[holding{"BANK", "ABC"}] = 4, 20
	v.checkBalances(want)
	u.trade()
	u.finish()

	v.says(0, "admin new-day --id next")
	v.untilLeader("only the good-till orders rest", func(s *replicaapi.Status) bool { return s.Resting == 2 })
	v.checkBalances(want)
}
