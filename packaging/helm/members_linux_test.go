package helm

import (
	"fmt"
	"strings"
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
	r.removeMembers()

	r.t.Log("it grows again, onto the volumes of the removed members")
	r.change("voters.count=5,gateways.count=2")
	r.addMembers()
	r.removeMembers()
}

func (r *release) addMembers() {
	added := r.pods["market-voter-4"]
	r.until("a new pod answers", added.alive)
	if added.ready() == nil {
		r.t.Error("a pod is ready before it is a member")
	}
	_, err := added.exchange("admin", "member", "apply", added.file(), "--yes")
	r.must(err)
	r.awaitSet("market-voter", "has grown", func(s statefulSet) bool { return s.Status.ReadyReplicas == 4 })
	r.trades("market-voter-4")
}

func (r *release) removeMembers() {
	for _, id := range []string{"15", "5", "4"} {
		_, err := r.pods["market-voter-1"].exchange("admin", "member", "remove", id)
		r.must(err)
	}
	r.awaitSet("market-voter", "has lost two members", func(s statefulSet) bool { return s.Status.ReadyReplicas == 2 })
	r.change("voters.count=3,gateways.count=1")
	r.awaitSet("market-gateway", "has shrunk", func(s statefulSet) bool { return s.Status.Replicas == 1 })
	r.follow()
}
