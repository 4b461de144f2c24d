package helm

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// runJobs runs the pods of Jobs to their end, as a kubelet does, and reports the results.
func (n *node) runJobs() {
	var list struct{ Items []podObject }
	n.must(n.get(core+"pods?labelSelector=job-name&fieldSelector=status.phase=Pending", &list))
	for _, o := range list.Items {
		p := n.startPod(o.Metadata.Name)
		n.until(p.name+" has ended", func() error { return unless(p.exit() != nil, "it runs") })
		phase := map[bool]string{true: "Succeeded", false: "Failed"}[p.exit().Success()]
		output, err := os.ReadFile(p.log)
		n.must(err)
		n.jobOutput = string(output)
		p.end(syscall.SIGKILL)
		n.must(n.call("PATCH", core+"pods/"+p.name+"/status", `{"status": {"phase": "`+phase+`"}}`, nil))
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

// changesReferenceData runs while a voter is down, so no pod gets the new files.
func (r *release) changesReferenceData() {
	r.t.Log("an upgrade applies the reference data")
	r.change("config.ouch_accounts[0].username=FILED,config.ouch_accounts[0].password=secret1," +
		"config.ouch_accounts[0].participant=FIRM2,config.ouch_accounts[1].username=OTHER," +
		"config.ouch_accounts[1].password=secret2,config.ouch_accounts[1].participant=FIRM2")
	r.expectListed("account", "OTHER", true)

	r.t.Log("it fails if it would undo a command, until the values have that change too")
	_, err := r.pods["market-voter-1"].exchange("admin", "participant", "add", "LATE")
	r.must(err)
	r.change("config.log_level=info")
	for range 2 {
		r.jobOutput = ""
		r.refuses("config.participants={FIRM1,FIRM2,NEW}", "market-apply")
		if !strings.Contains(r.jobOutput, "undoes what commands have done (participant LATE)") {
			r.t.Errorf("the Job says: %s", r.jobOutput)
		}
	}
	r.expectListed("participant", "NEW", false)
	r.change("config.participants={FIRM1,FIRM2,NEW,LATE}")
	r.expectListed("participant", "NEW", true)

	r.t.Log("a section cannot be dropped in silence")
	_, err = r.helm("upgrade", "market", "exchange", "--set", "voters.storage.className=other")
	if !strings.Contains(fmt.Sprint(err), "config.ouch_accounts is gone") {
		r.t.Fatalf("an upgrade without the values: %v", err)
	}
}

func (r *release) expectListed(kind, name string, listed bool) {
	r.t.Helper()
	list, err := r.pods["market-voter-1"].exchange("admin", kind, "list")
	if err != nil || strings.Contains(list, name) != listed {
		r.t.Errorf("the %s %s should be listed: %t; the list is %s, error %v", kind, name, listed, list, err)
	}
}

func (r *release) takesBackup() {
	r.t.Log("the backup's Job reads the volume of a running voter")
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
