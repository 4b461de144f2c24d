package helm

import (
	"os"
	"regexp"
	"strings"
	"syscall"
)

// claim returns a field of the specification of a pod's claim.
func (r *release) claim(pod, field string) string {
	return r.run("kubectl", "get", "pvc", "data-"+pod, "-o", "jsonpath={.spec."+field+"}")
}

func (r *release) growsVolumes() {
	r.t.Log("the volumes grow by the commands that Helm prints")
	for name := range r.pods {
		r.must(r.call("PATCH", core+"persistentvolumeclaims/data-"+name+"/status", `{"status": {"phase": "Bound"}}`, nil))
	}
	patch := regexp.MustCompile(`kubectl patch .*\n.*`)
	for _, command := range patch.FindAllString(r.change(forBothRoles("storage.size=1024Gi")), -1) {
		r.run("sh", "-ec", command)
	}
	for name := range r.pods {
		if size := r.claim(name, "resources.requests.storage"); size != "1Ti" {
			r.t.Errorf("the claim of %s asks for %s", name, size)
		}
	}
	// The gateway's 1Ti is its 1024Gi. A voter's volume cannot get a smaller size.
	notes := r.change("voters.storage.size=900G")
	if patch.MatchString(notes) || strings.Count(notes, "never shrinks") != 1 {
		r.t.Errorf("after a smaller size, Helm prints:\n%s", notes)
	}
}

func (r *release) changesClass() {
	r.t.Log("another class needs new StatefulSets, which keep the pods")
	r.refuses("voters.storage.className=other", "className cannot change")
	r.run("kubectl", "delete", "statefulset", "market-voter", "market-gateway", "--cascade=orphan")
	r.change(forBothRoles("storage.className=other"))
}

func (r *release) bringVoterBackOnNewVolume() {
	p := r.pods[downVoter]
	p.end(syscall.SIGKILL)
	r.must(os.RemoveAll(p.volume("data")))
	r.run("kubectl", "delete", "pvc", "data-"+downVoter)
	r.run("kubectl", "delete", "pod", downVoter)
	r.down = ""
	r.awaitUpdate()
	r.trades(downVoter)
	if class := r.claim(downVoter, "storageClassName"); class != "other" {
		r.t.Errorf("a new claim has the class %s", class)
	}
}
