// Package helm tests the chart in the folder exchange.
package helm

import (
	"errors"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

func TestChart(t *testing.T) {
	k := startControlPlane(t)
	k.run("helm", "lint", "--strict", "exchange")
	refusesWrongValues(k)
	k.run("helm", "install", "market", "exchange", "--set", "gateways.count=1")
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
	awaitReady(pods)
	for _, port := range []string{"http", "http-public"} {
		if _, err := fetch("http://" + pods[0].at(port) + "/v1/status"); err == nil {
			t.Errorf("the port %s gives the status without a login", port)
		}
	}
	var added string
	k.until("the newest rules are in force", func() (err error) {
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

	t.Log("all pods end at once, and return with TLS for clients and the members' old certificate")
	certificate := k.run("kubectl", "get", "secret", "market-members-tls", "-o", "jsonpath={.data}")
	k.run("helm", "upgrade", "market", "exchange", "--set", "gateways.count=1,tls.clientsSecret=market-members-tls",
		"--set", "services.orders.type=LoadBalancer,services.clientsAt=gateways,voters.separateNodes=required")
	if k.run("kubectl", "get", "secret", "market-members-tls", "-o", "jsonpath={.data}") != certificate {
		t.Error("an upgrade has replaced the members' certificate")
	}
	for _, p := range pods {
		p.end(syscall.SIGKILL)
		p.names.Delete(p.dnsName())
	}
	k.run("kubectl", "delete", "pods", "--all", "--wait=false")
	for i, p := range pods {
		pods[i] = n.startPod(p.name)
		pods[i].publish()
	}
	awaitReady(pods)
	secure := []string{"--tls-authority", "/etc/exchange-members/ca.crt", "--tls-name", "replica-1.exchange"}
	buy(pods[3], password, secure...)
	awaitBids(pods, "600")

	t.Log("the cluster grows and shrinks by the commands of docs/kubernetes.md, and no pod restarts")
	template := func() string {
		return k.run("kubectl", "get", "statefulset", "market-voter", "-o", "jsonpath={.spec.template}")
	}
	before := template()
	k.run("helm", "upgrade", "market", "exchange", "--reuse-values", "--set", "voters.count=5")
	if template() != before {
		t.Error("more voters change the template of the pods")
	}
	all := append(pods, n.startPod("market-voter-3"), n.startPod("market-voter-4"))
	all[4].publish()
	all[5].publish()
	k.until("a new pod answers", all[5].alive)
	if all[5].ready() == nil {
		t.Error("a pod is ready before it is a member")
	}
	_, err := all[5].exchange("admin", "member", "apply", all[5].file(), "--yes")
	k.must(err)
	awaitReady(all)
	awaitBids(all, "600")
	for _, id := range []string{"5", "4"} {
		_, err = pods[0].exchange("admin", "member", "remove", id)
		k.must(err)
	}
	all[4].end(syscall.SIGTERM)
	all[5].end(syscall.SIGTERM)
	pods[1].end(syscall.SIGTERM)
	buy(pods[3], password, secure...)
	awaitBids([]*pod{pods[0], pods[2]}, "700")
}

func refusesWrongValues(k *controlPlane) {
	for values, why := range map[string]string{
		"voters.count=4":                    "must be odd",
		"voters.count=5,gateways.count=12":  "at most 16",
		"voter.count=5":                     "voter",
		"config.provider=shm":               "config.provider is set by the chart",
		"config.gateway.serve=leader":       "config.gateway.serve is set by the chart",
		"services.orders.type=LoadBalancer": "without TLS",
		"services.clientsAt=gateways":       "gateways.count is 0",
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
