package helm

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"
)

// follow does a kubelet's work once: it ends the pods that were deleted, runs new ones, restarts
// the containers of removed members, and reports which pods are ready. It fails the test if a ready
// voter was deleted while another one was not ready.
func (n *node) follow() {
	var list struct{ Items []podObject }
	n.until("the API server lists the pods", func() error { return n.get(core+"pods?labelSelector=!job-name", &list) })
	for name, p := range n.pods {
		if slices.ContainsFunc(list.Items, func(o podObject) bool { return o.Metadata.UID == p.uid }) {
			continue
		}
		for other := range n.pods {
			if n.reported[name] && !n.reported[other] && isVoter(name) && isVoter(other) {
				n.t.Fatalf("%s was deleted while %s was not ready", name, other)
			}
		}
		p.end(syscall.SIGTERM)
		delete(n.reported, name)
	}
	for _, o := range list.Items {
		name := o.Metadata.Name
		if n.pods[name] == nil {
			n.startPod(name).publish()
		}
		p := n.pods[name]
		// A container that has failed, as with wrong values, stays down: it would only fail again.
		if exit := p.exit(); exit != nil && exit.Success() {
			if !n.removed[name] {
				n.t.Fatalf("%s has left the cluster, and was not removed", name)
			}
			delete(n.removed, name)
			p.startContainer()
		}
		p.report(name != n.down && p.alive() == nil, name != n.down && p.ready() == nil)
	}
}

func isVoter(pod string) bool { return strings.Contains(pod, "-voter-") }

// report tells the API server whether the pod runs, and is ready. The pod may be deleted already.
func (p *pod) report(runs, ready bool) {
	if runs == p.runs && ready == p.reported[p.name] {
		return
	}
	status := fmt.Sprintf(`{"metadata": {"uid": %q}, "status": {"phase": "Running",
		"containerStatuses": [{"name": "exchange", "started": %t}],
		"conditions": [{"type": "Ready", "status": %q, "lastTransitionTime": %q}]}}`,
		p.uid, runs, map[bool]string{true: "True", false: "False"}[ready], time.Now().UTC().Format(time.RFC3339))
	if p.call("PATCH", core+"pods/"+p.name+"/status", status, nil) == nil {
		p.runs, p.reported[p.name] = runs, ready
	}
}

func (n *node) followUntil(what string, fault func() error) {
	n.t.Helper()
	n.until(what, func() error {
		n.follow()
		return fault()
	})
}

func unless(fine bool, fault string) error {
	if fine {
		return nil
	}
	return errors.New(fault)
}

// statefulSet is what the tests read of one.
type statefulSet struct {
	Metadata struct{ Generation int }
	Spec     struct{ Replicas int }
	Status   struct{ ObservedGeneration, Replicas, ReadyReplicas, UpdatedReplicas int }
}

// awaitSet waits until the controller has acted on a StatefulSet's newest version, and is holds.
func (n *node) awaitSet(name, what string, is func(statefulSet) bool) {
	n.t.Helper()
	n.followUntil(name+" "+what, func() error {
		var s statefulSet
		if err := n.get(apps+"statefulsets/"+name, &s); err != nil {
			return err
		}
		return unless(s.Status.ObservedGeneration == s.Metadata.Generation && is(s), fmt.Sprintf("%+v", s))
	})
}

// awaitUpdate waits until all pods are of the newest version, and ready.
func (n *node) awaitUpdate() {
	n.t.Helper()
	for _, name := range []string{"market-voter", "market-gateway"} {
		n.awaitSet(name, "is updated", func(s statefulSet) bool {
			all := s.Spec.Replicas
			return s.Status.Replicas == all && s.Status.UpdatedReplicas == all && s.Status.ReadyReplicas == all &&
				n.reported[name+"-0"]
		})
	}
}

// configSecrets returns the files of each version of a release's settings.
func (k *controlPlane) configSecrets(release string) (all []map[string][]byte) {
	var list struct {
		Items []struct{ Data map[string][]byte }
	}
	k.must(k.get(core+"secrets?labelSelector=app.kubernetes.io/instance="+release, &list))
	for _, secret := range list.Items {
		if secret.Data["settings.toml"] != nil {
			all = append(all, secret.Data)
		}
	}
	return all
}
