package helm

import (
	"fmt"
	"strings"
	"syscall"
)

func (r *release) growsAndShrinks() {
	r.t.Log("the cluster grows, and a voter restarts before the command")
	r.change("voters.count=5,gateways.count=2")
	r.restartContainer("market-voter-1")
	r.addMembers()

	r.t.Log("it shrinks only after the members are removed")
	r.refuses("voters.count=3", "still a voter")
	r.run("helm", "rollback", "market") // no template can refuse a rollback
	r.until("the policy holds a member's pod", func() error {
		err := r.call("DELETE", core+"pods/market-voter-4?dryRun=All", "", nil)
		return unless(strings.Contains(fmt.Sprint(err), "still a member"), fmt.Sprint(err))
	})
	r.awaitSet("market-voter", "keeps its pods", func(s statefulSet) bool { return s.Status.Replicas == 5 })
	r.pods["market-voter-4"].stop(syscall.SIGKILL) // it learns of its removal at its next start
	r.removeMembers()

	r.t.Log("it grows again, onto the volumes of the removed members")
	r.change("voters.count=5,gateways.count=2")
	r.addMembers()
	r.removeMembers()
}

func (r *release) addMembers() {
	added := r.pods["market-voter-4"]
	r.followUntil("a new pod answers", added.alive)
	if added.ready() == nil {
		r.t.Error("a pod is ready before it is a member")
	}
	_, err := added.exchange("admin", "member", "apply", added.file(), "--yes")
	r.must(err)
	r.awaitSet("market-voter", "has grown", func(s statefulSet) bool { return s.Status.ReadyReplicas == 4 })
	r.trades("market-voter-4")
}

func (r *release) removeMembers() {
	pods := []string{"market-voter-3", "market-voter-4", "market-gateway-1"}
	for _, name := range pods {
		r.removed[name] = true
	}
	for _, id := range []string{"15", "5", "4"} {
		_, err := r.pods["market-voter-1"].exchange("admin", "member", "remove", id)
		r.must(err)
	}
	r.awaitSet("market-voter", "has lost two members", func(s statefulSet) bool { return s.Status.ReadyReplicas == 2 })
	r.followUntil("the removed members have restarted, and wait", func() error {
		for _, name := range pods {
			if p := r.pods[name]; p != nil && (!p.runs || r.reported[name]) {
				return fmt.Errorf("%s runs: %t, is ready: %t", name, p.runs, r.reported[name])
			}
		}
		return nil
	})
	r.upgrade("voters.count=3,gateways.count=1")
	r.awaitSet("market-voter", "has the lower count", func(s statefulSet) bool { return s.Spec.Replicas == 3 })
	// To the policy they are like members without a quorum: it holds them while a voter is down.
	r.run("kubectl", "delete", "pod", "market-voter-3", "market-voter-4", "--ignore-not-found", "--wait=false")
	r.keepsItsVoters()
	r.awaitSet("market-gateway", "has shrunk", func(s statefulSet) bool { return s.Status.Replicas == 1 })
	r.follow()
}
