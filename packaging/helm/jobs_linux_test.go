package helm

import (
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// runJobs runs the pods of Jobs to their end, as a kubelet does, and reports the results.
func (n *node) runJobs() {
	var list struct{ Items []podObject }
	n.must(n.get(core+"pods?labelSelector=job-name&fieldSelector=status.phase=Pending", &list))
	for _, o := range list.Items {
		p := n.startPod(o.Metadata.Name)
		p.bindClaims()
		n.until(p.name+" has ended", func() error { return unless(p.exit() != nil, "it runs") })
		phase := map[bool]string{true: "Succeeded", false: "Failed"}[p.exit().Success()]
		output, err := os.ReadFile(p.log)
		n.must(err)
		n.jobOutput = string(output)
		p.end(syscall.SIGKILL)
		n.must(n.call("PATCH", core+"pods/"+p.name+"/status", `{"status": {"phase": "`+phase+`"}}`, nil))
	}
}

// bindClaims does what a storage class with WaitForFirstConsumer does for a pod.
func (p *pod) bindClaims() {
	for _, v := range p.spec.Volumes {
		if claim := v.PersistentVolumeClaim.ClaimName; claim != "" {
			p.must(p.call("PATCH", core+"persistentvolumeclaims/"+claim+"/status", `{"status": {"phase": "Bound"}}`, nil))
		}
	}
}

// helm runs Helm, and meanwhile the hooks for which it waits.
func (n *node) helm(args ...string) (out string, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		out, err = n.try("helm", args...)
	}()
	for {
		select {
		case <-done:
			return out, err
		case <-time.After(time.Second):
			n.runJobs()
		}
	}
}

func (r *release) waitsForLateClaim() {
	r.t.Log("an upgrade that waits ends before the first backup, although claims bind late")
	r.awaitUpdate()
	r.upgrade("updates=automatic", "--wait", "--timeout=4m")
}

func (r *release) takesBackup() {
	r.t.Log("the backup's Job reads the volume of a running voter")
	r.jobOutput = ""
	r.run("kubectl", "create", "job", "first", "--from=cronjob/market-backup")
	r.until("the Job has run", func() error {
		r.runJobs()
		return unless(r.jobOutput != "", "it has no output")
	})
	r.run("kubectl", "wait", "job/first", "--for=condition=Complete", "--timeout=4m")
	manifests, _ := filepath.Glob(filepath.Join(r.dir, "claims/market-backup/replica-1/*/manifest"))
	if len(manifests) != 1 {
		r.t.Errorf("the volume has %d backups; the Job says: %s", len(manifests), r.jobOutput)
	}
	r.run("kubectl", "delete", "job", "first")
}
