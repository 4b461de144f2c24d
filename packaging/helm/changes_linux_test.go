package helm

import (
	"fmt"
	"net"
	"regexp"
	"strings"
	"syscall"
)

// release is the running release "market", with three voters and a gateway.
type release struct {
	*node
	password string // of the session CLIENT1
	bids     int    // the size of all orders so far
}

// The controller begins an update at the highest number, and does not look at the lower ones.
const downVoter = "market-voter-0"

// podChanges has a change of each value that replaces the voters' pods.
var podChanges = []string{
	"image.repository=example.com/exchange,image.tag=next,image.pullPolicy=Always,image.pullSecrets={registry}",
	"voters.separateNodes=required",
	"voters.resources.limits.memory=8Gi",
	"voters.nodeSelector.disk=fast,voters.tolerations[0].operator=Exists",
	"voters.podAnnotations.owner=venue,voters.priorityClassName=system-cluster-critical",
	"gateways.separateNodes=required,gateways.resources.limits.memory=8Gi,gateways.podAnnotations.owner=venue",
	"tls.membersSecret=market-members-tls,tls.clientsSecret=market-members-tls",
	"config.log_level=warn",
}

// changesWithOneVoterDown makes each change that values.yaml offers while a voter is down. The
// exchange trades throughout, and node.follow checks that no second voter is taken down.
func (r *release) changesWithOneVoterDown() {
	certificate := r.run("kubectl", "get", "secret", "market-members-tls", "-o", "jsonpath={.data}")
	r.awaitUpdate()
	r.takeVoterDown()
	r.growsAndShrinks()
	r.growsVolumes()
	r.survivesWrongValues()
	for _, values := range []string{
		"tls.allowPlain=true,services.orders.type=LoadBalancer,services.feed.type=NodePort,services.web.annotations.a=b",
		"services.orders.type=ClusterIP,services.clientsAt=gateways",
		"updates=manual,voters.podAnnotations.by=hand", "updates=automatic",
	} {
		r.change(values)
	}
	for _, values := range podChanges {
		r.change(values)
	}
	r.change("config.fix_sessions[0].sender=OTHER,config.fix_sessions[0].target=EXCHANGE," +
		"config.fix_sessions[0].participant=FIRM2")

	r.t.Log("the voter returns, and the update goes on")
	r.bringVoterBack()
	r.listensAtTheServices()
	r.awaitSession("FILED", false)
	if r.run("kubectl", "get", "secret", "market-members-tls", "-o", "jsonpath={.data}") != certificate {
		r.t.Error("an upgrade has replaced the members' certificate")
	}

	r.t.Log("a rollback waits for a voter too, and brings a session back")
	r.takeVoterDown()
	r.run("helm", "rollback", "market")
	r.keepsItsVoters()
	r.bringVoterBack()
	r.awaitSession("FILED", true)

	r.t.Log("later upgrades delete the settings that no pod uses")
	r.upgrade("updates=automatic")
	r.upgrade("updates=automatic")
	if left := len(r.configSecrets("market")); left != 1 {
		r.t.Errorf("%d versions of the settings are left", left)
	}
}

func (r *release) growsAndShrinks() {
	r.t.Log("the cluster grows, and a voter restarts before the command")
	r.change("voters.count=5,gateways.count=2")
	r.restartContainer("market-voter-1")
	added := r.pods["market-voter-4"]
	r.until("a new pod answers", added.alive)
	if added.ready() == nil {
		r.t.Error("a pod is ready before it is a member")
	}
	_, err := added.exchange("admin", "member", "apply", added.file(), "--yes")
	r.must(err)
	r.awaitSet("market-voter", "has grown", func(s statefulSet) bool { return s.Status.ReadyReplicas == 4 })
	r.trades("market-voter-4")

	r.t.Log("it shrinks only after the members are removed")
	r.refuses("voters.count=3", "still a voter")
	r.must(r.controller.Process.Signal(syscall.SIGSTOP)) // until the policy has seen the new count
	r.run("kubectl", "scale", "statefulset/market-voter", "--replicas=3")
	r.until("the policy holds a member's pod", func() error {
		err := r.call("DELETE", core+"pods/market-voter-4?dryRun=All", "", nil)
		return unless(strings.Contains(fmt.Sprint(err), "still a member"), fmt.Sprint(err))
	})
	r.must(r.controller.Process.Signal(syscall.SIGCONT))
	r.awaitSet("market-voter", "keeps its pods", func(s statefulSet) bool { return s.Status.Replicas == 5 })
	for _, id := range []string{"15", "5", "4"} {
		_, err = r.pods["market-voter-1"].exchange("admin", "member", "remove", id)
		r.must(err)
	}
	r.awaitSet("market-voter", "has shrunk", func(s statefulSet) bool { return s.Status.Replicas == 3 })
	r.change("voters.count=3,gateways.count=1")
}

func (r *release) growsVolumes() {
	r.t.Log("the volumes grow by the command that Helm prints")
	claim := func(n int) string { return fmt.Sprint(core, "persistentvolumeclaims/data-market-voter-", n) }
	for n := range 3 {
		r.must(r.call("PATCH", claim(n)+"/status", `{"status": {"phase": "Bound"}}`, nil))
	}
	r.run("sh", "-ec", regexp.MustCompile(`kubectl patch .*\n.*`).FindString(r.change("voters.storage.size=80Gi")))
	for n := range 3 {
		var c struct {
			Spec struct {
				Resources struct{ Requests struct{ Storage string } }
			}
		}
		if r.must(r.get(claim(n), &c)); c.Spec.Resources.Requests.Storage != "80Gi" {
			r.t.Errorf("%s asks for %+v", claim(n), c)
		}
	}
	r.refuses("voters.storage.className=other", "className cannot change")
}

func (r *release) survivesWrongValues() {
	for _, values := range []string{"config.durabilty=disk", "clusterDomain=example.com"} {
		r.change(values)
		r.restartContainer("market-voter-1")
		r.run("helm", "rollback", "market")
		r.keepsItsVoters()
	}
}

// upgrade returns what Helm prints.
func (r *release) upgrade(values string) string {
	r.t.Helper()
	// The API server checks the objects anyway, and Helm's own check takes most of its time.
	return r.run("helm", "upgrade", "market", "exchange", "--reuse-values", "--disable-openapi-validation",
		"--set", values)
}

func (r *release) refuses(values, why string) {
	_, err := r.try("helm", "upgrade", "market", "exchange", "--reuse-values", "--set", values)
	if !strings.Contains(fmt.Sprint(err), why) {
		r.t.Fatalf("%s: %v, want an error with %q", values, err, why)
	}
}

// change is an upgrade while a voter is down.
func (r *release) change(values string) string {
	r.t.Log(values)
	notes := r.upgrade(values)
	r.keepsItsVoters()
	return notes
}

func (r *release) keepsItsVoters() {
	r.awaitSet("market-voter", "has its pods", func(s statefulSet) bool { return s.Status.Replicas == s.Spec.Replicas })
	r.follow()
	r.trades("market-voter-2")
}

func (r *release) takeVoterDown() {
	r.down = downVoter
	r.pods[downVoter].stop(syscall.SIGKILL)
	r.awaitSet("market-voter", "misses a voter", func(s statefulSet) bool { return s.Status.ReadyReplicas == 2 })
}

func (r *release) bringVoterBack() {
	r.down = ""
	r.pods[downVoter].startContainer()
	r.awaitUpdate()
	r.trades("market-gateway-0")
}

// restartContainer takes the quorum away for a moment. No update may use that to replace a pod.
func (r *release) restartContainer(name string) {
	last := r.pods["market-voter-2"]
	r.pods[name].stop(syscall.SIGTERM)
	r.awaitSet("market-voter", "has no quorum", func(s statefulSet) bool { return s.Status.ReadyReplicas == 0 })
	if r.follow(); r.pods[last.name] != last {
		r.t.Fatalf("%s was replaced while it waited for the others", last.name)
	}
	r.pods[name].startContainer()
	r.until(name+" is ready again", r.pods[name].ready)
}

// trades enters an order at a pod, with TLS if that pod has it.
func (r *release) trades(name string) {
	p := r.pods[name]
	flags := []string{"--tls-authority", "/etc/exchange-members/ca.crt", "--tls-name", "replica-1.exchange"}
	if strings.HasPrefix(p.at("http-tls"), "no port") {
		flags = nil
	}
	r.until(name+" is ready", p.ready)
	buy(p, r.password, flags...)
	r.bids += 100
	awaitBids([]*pod{p}, fmt.Sprint(r.bids))
}

func (r *release) listensAtTheServices() {
	for _, name := range []string{"market-orders", "market-feed", "market-web"} {
		var service struct {
			Spec struct{ Ports []struct{ TargetPort string } }
		}
		r.must(r.get(core+"services/"+name, &service))
		for _, p := range r.pods {
			for _, port := range service.Spec.Ports {
				conn, err := net.Dial("tcp", p.at(port.TargetPort))
				r.must(err)
				conn.Close()
			}
		}
	}
}

func (r *release) awaitSession(sender string, exists bool) {
	r.until(fmt.Sprint("the session ", sender, " exists: ", exists), func() error {
		list, err := r.pods["market-voter-1"].exchange("admin", "session", "list")
		return unless(err == nil && strings.Contains(list, sender) == exists, fmt.Sprint(list, err))
	})
}
