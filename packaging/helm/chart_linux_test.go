// Package helm tests the chart in the folder exchange.
package helm

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
)

func TestChart(t *testing.T) {
	k := startControlPlane(t)
	k.run("helm", "lint", "--strict", "exchange")
	refusesWrongValues(k)
	hasNoReferenceDataOfItsOwn(k)
	k.run("kubectl", "apply", "-f", k.write("class.yaml", `{apiVersion: storage.k8s.io/v1, kind: StorageClass,
  metadata: {name: growing}, provisioner: example.com/none, allowVolumeExpansion: true}`))
	k.run("helm", "install", "market", "exchange", "-f", k.write("market.yaml", `
voters: {storage: {className: growing}}
gateways: {count: 1, storage: {className: growing}}
tls: {allowPlain: true}
backup: {schedule: '0 0 29 2 *'}
config: # the timers are for a busy machine
  timing: {heartbeat_interval: 200ms, suspect_after: "off"}
  replication: {unreachable: 10s}
  limits: {orders: 100000, client_ids: 400000}
  spin: park
  keep_awake: false
  records: {keep_free_bytes: 268435456}
  instruments: [{symbol: ABC, tick: "0.01", lot: 1}]
  participants: [FIRM1, FIRM2]
  ouch_accounts: [{username: FILED, password: secret1, participant: FIRM2}]
`))
	n := startNode(k)

	t.Log("the names appear late, and no replica is ready before the others")
	var pods []*pod
	for _, name := range []string{"market-voter-0", "market-voter-1", "market-voter-2", "market-gateway-0"} {
		pods = append(pods, n.startPod(name))
	}
	pods[0].publish()
	k.until("the first replica answers", pods[0].alive)
	if pods[0].ready() == nil {
		t.Fatal("a replica is ready alone")
	}
	for _, p := range pods {
		p.publish()
	}
	var founded string
	k.until("the cluster is bootstrapped", func() (err error) {
		founded, err = pods[0].exchange("found")
		return err
	})
	if !strings.Contains(founded, "runs now") {
		t.Errorf("the replicas have not waited for an operator: %s", founded)
	}
	awaitReady(pods)
	for _, port := range []string{"http", "http-public"} {
		if _, err := fetch("http://" + pods[0].at(port) + "/v1/status"); err == nil {
			t.Errorf("the port %s gives the status without a login", port)
		}
	}
	if !pods[0].keepsJournalInMemory() {
		t.Error("a pod's /dev/shm has no room for the journal")
	}
	var added string
	k.until("the newest cluster version is in effect", func() (err error) {
		added, err = pods[0].exchange("admin", "session", "add", "CLIENT1", "--participant", "FIRM1", "--may-reset",
			"--generate-password")
		return err
	})
	password := regexp.MustCompile(`\b[A-Z2-7]{12,}\b`).FindString(added)
	buy(pods[3], password)

	t.Log("each pod is killed, and returns at another address while its name still has the old one")
	for i, p := range pods {
		p.end(syscall.SIGKILL)
		pods[i] = n.startPod(p.name)
		buy(pods[(i+1)%len(pods)], password)
		pods[i].publish()
		awaitReady(pods)
	}
	awaitBids(pods, "500")

	r := &release{node: n, password: password, bids: 500}
	r.waitsForLateClaim()
	r.takesBackup()
	r.appliesAfterTimeout()
	r.changesWithOneVoterDown()

	t.Log("all pods end at once, and return with the members' old certificate")
	for _, p := range n.pods {
		p.end(syscall.SIGKILL)
		p.names.Delete(p.dnsName())
	}
	clear(n.reported)
	k.run("kubectl", "delete", "pods", "--all", "--wait=false")
	r.awaitUpdate()
	r.trades("market-gateway-0")
	awaitBids(slices.Collect(maps.Values(n.pods)), fmt.Sprint(r.bids))

	t.Log("a new release continues with the volumes, has TLS, and gets thousands of instruments")
	values, instruments := k.write("last.yaml", k.run("helm", "get", "values", "market", "-o", "yaml")), largeMarket(k)
	k.run("helm", "uninstall", "market")
	r.followUntil("the pods have ended", func() error { return unless(len(n.pods) == 0, "a pod runs") })
	k.run("helm", "install", "market", "exchange", "-f", values, "-f", instruments, "--set", "tls.allowPlain=false")
	r.chartsCertificate = true
	r.awaitUpdate()
	_, err := n.pods["market-voter-0"].exchange("admin", "apply", "/etc/exchange/settings.toml")
	k.must(err)
	r.until("all instruments are listed", func() error {
		list, err := n.pods["market-voter-1"].exchange("admin", "instrument", "list")
		return unless(strings.Contains(list, "S4999"), fmt.Sprint(strings.Count(list, "\n"), " lines: ", err))
	})
	r.trades("market-gateway-0")

	t.Log("they fit into the Secrets with 16 members, and with several versions of the settings")
	r.upgrade("config.log_level=error")
	r.upgrade("voters.count=5,gateways.count=11,config.log_level=debug")

	t.Log("a second release gets its own name, and both keep their names")
	namesEachCluster(k)

	t.Log("an upgrade from the chart of 2.0.0 must keep the reference data")
	refusesOtherDataFromEarlierChart(k)
}

// largeMarket writes values with 5,000 instruments.
func largeMarket(k *controlPlane) (path string) {
	var values strings.Builder
	values.WriteString("config:\n  instruments:\n  - {symbol: ABC, tick: '0.01', lot: 1}\n")
	for i := range 5000 {
		fmt.Fprintf(&values, "  - {symbol: S%d, tick: '0.01', lot: 1, reference_price: '%d', collar: 10%%}\n", i, 10+i%977)
	}
	return k.write("large.yaml", values.String())
}

func refusesWrongValues(k *controlPlane) {
	for values, why := range map[string]string{
		"voters.count=4":                   "must be odd",
		"voters.count=5,gateways.count=12": "at most 16",
		"voters.storage.size=100GB":        "size",
		"updates=never":                    "updates",
		"config.dir=/data":                 "config.dir is set by the chart",
		"voters.podAnnotations.port=9151":  "podAnnotations",
		"voter.count=5":                    "voter",
		"config.participant_groups.A=B":    "needs config.participants",
		"config.provider=shm":              "config.provider is set by the chart",
		"config.gateway.serve=leader":      "config.gateway.serve is set by the chart",
		"backup.keep=0":                    "keep",
		"services.clientsAt=gateways":      "gateways.count is 0",
	} {
		if _, err := k.try("helm", "template", "exchange", "--set", values); err == nil ||
			!strings.Contains(err.Error(), why) {
			k.t.Errorf("%s: %v, want an error with %q", values, err, why)
		}
	}
}

// awaitReady also requires that the replicas agree.
func awaitReady(pods []*pod) {
	for _, p := range pods {
		p.until(p.name+" is ready", p.ready)
	}
	pods[0].until("the replicas agree", func() error {
		_, err := pods[0].exchange("status")
		return err
	})
}

// buy enters an order for 100 that rests.
func buy(p *pod, password string, flags ...string) {
	c := p.inside(append([]string{"client", "--fix", p.at("fix"), "--patience", "2m"}, flags...)...)
	c.Env, c.Stdin = append(c.Env, "EXCHANGE_PASSWORD="+password), strings.NewReader("buy ABC 100@10.00 gtc\n")
	_, err := outputOf(c)
	p.must(err)
}

func awaitBids(pods []*pod, size string) {
	for _, p := range pods {
		p.until(p.name+" has all orders", func() error {
			book, err := fetch("http://" + p.at("http") + "/products/ABC-USD/book?level=2")
			if err == nil && !strings.Contains(book, `,"`+size+`",`) {
				err = errors.New(book)
			}
			return err
		})
	}
}
