//go:build long

package endtoend

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"exchange/book"
	"exchange/consensus/journal"
	"exchange/internal/client"
	"exchange/internal/config"
	"exchange/internal/localcluster"
	"exchange/internal/logon"
	"exchange/internal/testprogram"
)

// oldVenue is a cluster from the last release's `config init`. ANN and BOB are pre-funded, BANK
// trades on credit, and BOB's session has no password.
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
	for _, firm := range []string{"ANN", "BOB", "BANK"} {
		v.olderAdmin("participant add " + firm)
		v.olderAdmin("session add " + firm + " --may-reset --participant " + firm)
	}
	v.setPassword("ANN")
	v.setPassword("BANK")
	v.olderAdmin("deposit ANN USD 1000000000")
	v.olderAdmin("deposit BOB USD 1000000000")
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

func (v *oldVenue) setPassword(session string) {
	v.t.Helper()
	v.olderAdmin("session change " + session + " --password-hash " + logon.HashPassword("secret", logon.PassingHashCost))
}

// stream starts a firm's client. The last release ignores the password of a session that has none.
func (v *oldVenue) stream(firm string) *orderStream {
	return v.streamOrders(client.Credentials{Sender: firm, Target: "EXCHANGE", Password: "secret"}, "ABC",
		func(o *client.Options) { o.TLS = v.secure })
}

// upgrade restarts one replica after another with the program under test, and calls between after
// each. It returns when the cluster version has risen.
func (v *oldVenue) upgrade(between func()) {
	v.program = ""
	for id := 1; id <= 3; id++ {
		v.end(id)
		v.start(id)
		v.whole()
		between()
	}
	v.until("the cluster version rises", func() bool {
		survey := anyCluster.Look(v.addresses, false)
		return survey.Leader != 0 && survey.Status(survey.Leader).ClusterVersion == book.NewestVersion
	})
}

func (v *oldVenue) doctor() string {
	out, _, _ := run(v.t, "", "doctor", "-c", v.file[1])
	return out
}

func (v *oldVenue) resting() int {
	return new(anyCluster.Look(v.addresses, false)).Status(v.leader(0)).Resting
}

func TestAVenueUpgradeByTheChangelogLosesNoOrder(t *testing.T) {
	v := installOlder(t)
	u := &upgrading{served: v.served, streams: []*orderStream{v.stream("ANN"), v.stream("BOB"), v.stream("BANK")}}
	stop := keepTrading(t, u.streams)
	u.trade()
	saysInOrder(t, v.doctor(), "records.days", "(ABC)", "trade: BANK;", "NAME --without-cover",
		"session change", "'BOB>EXCHANGE' --generate-password", "--id", "--yes", "--role", "client_oid")
	v.olderAdmin("participant change BANK --without-cover")
	v.setPassword("BOB")
	if out := v.doctor(); regexp.MustCompile(`upgrade: (password|buying power)`).MatchString(out) {
		t.Errorf("doctor still misses a step:\n%s", out)
	}
	v.upgrade(u.trade)
	u.trade()
	stop()
	orders := 0
	for i, o := range u.streams {
		v.until("the last order is answered", func() (all bool) {
			o.locked(func() { all = o.accepted >= o.sent })
			return all
		})
		o.end()
		if len(o.faults) > 0 {
			t.Errorf("client %d: %q", i, o.faults)
		}
		orders += o.accepted
	}
	if resting := v.resting(); resting != orders {
		t.Errorf("%d of %d orders rest", resting, orders)
	}
	if out := v.doctor(); strings.Contains(out, "upgrade:") {
		t.Errorf("doctor names a step after the upgrade:\n%s", out)
	}
}

func TestAVenueUpgradeWithoutItsStepsNamesThem(t *testing.T) {
	v := installOlder(t)
	enter := func(firm string) string {
		out, errs, _ := run(t, "buy ABC 1@10.00\n", "client", "-c", v.file[1], "--sender", firm, "--password", "secret")
		return out + errs
	}
	for _, firm := range []string{"ANN", "BOB", "BANK"} {
		saysInOrder(t, enter(firm), "accepted")
	}
	v.upgrade(func() {})
	if resting := v.resting(); resting != 3 {
		t.Errorf("%d of 3 orders rest", resting)
	}
	status, _, _ := run(t, "", "status", "-c", v.file[1])
	saysInOrder(t, status, "BANK", "--without-cover")
	saysInOrder(t, enter("ANN"), "accepted")
	saysInOrder(t, enter("BANK"), "rejected", "--without-cover")
	saysInOrder(t, enter("BOB"), "--generate-password", "gateway.allow_no_credentials")
	_, errs, _ := run(t, "", "admin", "withdraw", "ANN", "USD", "1", "-c", v.file[1])
	saysInOrder(t, errs, "--id")
}
