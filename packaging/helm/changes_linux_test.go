package helm

import (
	"encoding/json"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
	"syscall"
)

// release is the running release "market", with three voters and a gateway.
type release struct {
	*node
	password string // of the session CLIENT1
	bids     int    // the size of all orders so far
	changed  string // the values that were set while a voter was down, each after a comma
	// chartsCertificate is true once the clients' ports have the certificate that the chart makes.
	chartsCertificate bool
}

// The controller begins an update at the highest number, and does not look at the lower ones.
const downVoter = "market-voter-0"

// plainChanges are the changes that need no command of the operator, and no check of their own.
var plainChanges = []string{
	"tls.allowPlain=true,services.orders.type=LoadBalancer,services.feed.type=NodePort,services.web.type=NodePort," +
		"services.orders.annotations.a=b,services.feed.annotations.a=b,services.web.annotations.a=b",
	"services.orders.type=ClusterIP,services.clientsAt=gateways",
	"services.clientsAt=all,updates=manual,voters.podAnnotations.by=hand",
	"updates=automatic",
	"image.repository=example.com/exchange,image.tag=next,image.pullPolicy=Always,image.pullSecrets={registry}",
	forBothRoles("separateNodes=preferred", "resources.limits.memory=8Gi", "resources.requests.cpu=2"),
	forBothRoles("nodeSelector.disk=fast", "tolerations[0].operator=Exists", "podAnnotations.owner=venue",
		"priorityClassName=system-cluster-critical"),
	"config.log_level=warn",
	"applyReferenceData=false,backup.schedule=@yearly,backup.keep=3,backup.size=1Ti,backup.claim=own",
	"applyReferenceData=true",
}

func forBothRoles(values ...string) string {
	return "voters." + strings.Join(values, ",voters.") + ",gateways." + strings.Join(values, ",gateways.")
}

// changesWithOneVoterDown makes each change that values.yaml offers while a voter is down. The
// exchange trades throughout, and node.follow checks that no second voter is taken down.
func (r *release) changesWithOneVoterDown() {
	certificate := r.run("kubectl", "get", "secret", "market-members-tls", "-o", "jsonpath={.data}")
	r.run("kubectl", "create", "-f", r.write("own.json",
		`{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "own"}, "data": `+certificate+`}`))
	r.awaitUpdate()
	r.until("a drain may take a voter", r.evictionFault)
	r.takeVoterDown()
	r.until("no drain may take a second voter", func() error {
		return unless(strings.Contains(fmt.Sprint(r.evictionFault()), "disruption budget"), "the eviction is allowed")
	})
	r.growsAndShrinks()
	r.growsVolumes()
	r.changesClass()
	r.changesReferenceData()
	r.survivesWrongValues()
	r.replacesPodOfDeletedNode()
	var notes string
	for _, values := range plainChanges {
		notes = r.change(values)
	}
	withoutTLS := regexp.MustCompile(`REVISION: (\d+)`).FindStringSubmatch(notes)[1]
	r.change("tls.membersSecret=own,tls.clientsSecret=own")
	r.change("config.participants={FIRM1,FIRM2,NEW,LAST}")
	r.eachServiceLeadsTo(r.pods["market-voter-1"])
	r.hasChangedEachValue()

	r.t.Log("the voter returns, and the update goes on")
	r.bringVoterBack()
	r.upgrade("updates=automatic")
	r.listensAtTheServices()

	r.t.Log("a rollback waits for a voter too, leaves the pods their files, and changes no reference data")
	r.takeVoterDown()
	r.change("config.log_level=error")
	r.run("helm", "rollback", "market", withoutTLS)
	r.keepsItsVoters()
	r.restartContainer("market-voter-1")
	r.bringVoterBackOnNewVolume()
	r.expectListed("participant", "LAST", true)
	r.listensAtTheServices()
	if r.run("kubectl", "get", "secret", "market-members-tls", "-o", "jsonpath={.data}") != certificate {
		r.t.Error("an upgrade has replaced the members' certificate")
	}

	r.t.Log("with all voters ready, a typing error stops the update at the first pod")
	r.refuses("config.durabilty=disk", "market-apply")
	r.awaitSet("market-voter", "has one pod that fails", func(s statefulSet) bool {
		return s.Status.UpdatedReplicas == 1 && s.Status.ReadyReplicas == 2
	})
	r.follow()
	r.restartContainer("market-voter-1")
	r.trades("market-voter-0")
	r.run("helm", "rollback", "market")
	r.awaitUpdate()

	r.t.Log("later upgrades delete the settings that no pod uses")
	r.upgrade("updates=automatic")
	r.upgrade("updates=automatic")
	if left := len(r.configSecrets("market")); left != 1 {
		r.t.Errorf("%d versions of the settings are left", left)
	}
	r.expectListed("participant", "LAST", false) // They have applied the values of the rollback.
	r.expectListed("participant", "LATE", true)
}

// hasChangedEachValue requires a change of each key in the first three levels of values.yaml. Of
// config, one key stands for all.
func (r *release) hasChangedEachValue() {
	var values map[string]any
	r.must(json.Unmarshal([]byte(r.run("helm", "get", "values", "market", "--all", "-o", "json")), &values))
	var check func(key string, value any)
	check = func(key string, value any) {
		if !regexp.MustCompile("," + regexp.QuoteMeta(key) + `[=.\[]`).MatchString(r.changed) {
			r.t.Errorf("%s was not changed while a voter was down", key)
		}
		if inner, is := value.(map[string]any); is && key != "config" && strings.Count(key, ".") < 2 {
			for name, value := range inner {
				check(key+"."+name, value)
			}
		}
	}
	for key, value := range values {
		check(key, value)
	}
}

// evictionFault says why `kubectl drain` could not take a voter now.
func (r *release) evictionFault() error {
	return r.call("POST", core+"pods/market-voter-2/eviction?dryRun=All",
		`{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "market-voter-2"}}`, nil)
}

func (r *release) survivesWrongValues() {
	for _, values := range []string{"config.durabilty=disk", "clusterDomain=example.com"} {
		r.change(values, "--no-hooks")       // The Job could not reach the cluster with these values.
		r.restartContainer("market-voter-2") // the pod that the controller wants to replace
		r.run("helm", "rollback", "market")
		r.keepsItsVoters()
	}
}

// replacesPodOfDeletedNode fails a pod as Kubernetes does when its node is gone: the condition
// Ready stays. The pod must be replaced although an update waits.
func (r *release) replacesPodOfDeletedNode() {
	r.change("voters.podAnnotations.node=deleted")
	lost := r.pods["market-voter-1"]
	lost.stop(syscall.SIGKILL)
	lost.runs, r.reported[lost.name] = false, false // no kubelet is left to report that
	r.must(r.call("PATCH", core+"pods/"+lost.name+"/status", `{"status": {"phase": "Failed"}}`, nil))
	r.followUntil("the pod is replaced", func() error {
		return unless(r.pods[lost.name] != nil && r.pods[lost.name] != lost, "it is still there")
	})
	r.awaitSet("market-voter", "has a quorum", func(s statefulSet) bool { return s.Status.ReadyReplicas == 2 })
}

// upgrade returns what Helm prints.
func (r *release) upgrade(values string, flags ...string) string {
	r.t.Helper()
	// The API server checks the objects anyway, and Helm's own check takes most of its time.
	notes, err := r.helm(append([]string{"upgrade", "market", "exchange", "--reuse-values",
		"--disable-openapi-validation", "--set", values}, flags...)...)
	if err != nil {
		r.t.Fatalf("%v\nthe last Job says: %s", err, r.jobOutput)
	}
	return notes
}

func (r *release) refuses(values, why string) {
	_, err := r.helm("upgrade", "market", "exchange", "--reuse-values", "--set", values)
	if !strings.Contains(fmt.Sprint(err), why) {
		r.t.Fatalf("%s: %v, want an error with %q", values, err, why)
	}
}

// change is an upgrade while a voter is down.
func (r *release) change(values string, flags ...string) string {
	r.t.Log(values)
	r.changed += "," + values
	notes := r.upgrade(values, flags...)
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
	r.follow()
	if r.pods[last.name] != last {
		r.t.Fatalf("%s was replaced while it waited for the others", last.name)
	}
	r.pods[name].startContainer()
	r.until(name+" is ready again", r.pods[name].ready)
}

// trades enters an order at a pod, with TLS if that pod has it.
func (r *release) trades(name string) {
	p := r.pods[name]
	flags := []string{"--tls-authority", "/etc/exchange-members/ca.crt", "--tls-name", "replica-1.exchange"}
	if r.chartsCertificate {
		flags = []string{"--tls-authority", "/etc/exchange-clients/ca.crt", "--tls-name", "market-orders.venue.svc"}
	}
	if strings.HasPrefix(p.at("http-tls"), "no port") {
		flags = nil
	}
	r.until(name+" is ready", p.ready)
	buy(p, r.password, flags...)
	r.bids += 100
	awaitBids([]*pod{p}, fmt.Sprint(r.bids))
}

// servicePorts returns the names of the pods' ports to which each Service for clients leads.
func (r *release) servicePorts() map[string][]string {
	all := map[string][]string{}
	for _, name := range []string{"market-orders", "market-feed", "market-web"} {
		all[name] = strings.Fields(r.run("kubectl", "get", "service", name, "-o", "jsonpath={.spec.ports[*].targetPort}"))
	}
	return all
}

func (p *pod) listens(port string) bool {
	conn, err := net.Dial("tcp", p.at(port))
	if err == nil {
		conn.Close()
	}
	return err == nil
}

// listensAtTheServices requires each port of each Service at each pod.
func (r *release) listensAtTheServices() {
	for name, ports := range r.servicePorts() {
		for _, p := range r.pods {
			for _, port := range ports {
				if !p.listens(port) {
					r.t.Errorf("%s does not listen at the port %s of %s", p.name, port, name)
				}
			}
		}
	}
}

// eachServiceLeadsTo requires that clients still reach a pod that an update has not replaced.
func (r *release) eachServiceLeadsTo(p *pod) {
	for name, ports := range r.servicePorts() {
		if !slices.ContainsFunc(ports, p.listens) {
			r.t.Errorf("%s has only the ports %v, at which %s does not listen", name, ports, p.name)
		}
	}
}
