//go:build long

package endtoend

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/book"
	"exchange/consensus/journal"
)

func TestCommandsRefuseABackupThatIsNotWhole(t *testing.T) {
	d := newDurable(t)
	backup := filepath.Join(d.unpack("backup-format-1"), "backup")
	expectOutput(t, 0, []string{"journal", "verify", "--dir", backup}, "entries 170 to 192, 1 snapshots", "all files match the manifest")
	segment := filepath.Join(backup, "0000000002.segment")
	d.must(os.Truncate(segment, 9000))
	refused(t, exitFailed, []string{"restore", backup, "-c", d.file[1]}, segment+": the file has 9000 bytes instead of 11087")
	refused(t, exitFailed, []string{"backup", "--journal", backup, "-o", filepath.Join(t.TempDir(), "copy")}, "is incomplete or damaged")
	out, _, status := run(t, "", "journal", "verify", "--dir", backup, "--json")
	var found journalFindings
	d.must(json.Unmarshal([]byte(out), &found))
	if status != exitFailed || found.Kind != "backup" || len(found.Damage) != 1 || found.Damage[0].File != segment {
		t.Errorf("status %d: %s", status, out)
	}
}

// Each history has its own ExecIDs and feed sessions, and resends the reports of earlier ones as
// they were: the same backup twice, the next day, a recovery, a backup of all that, a new cluster.
func TestNoHistoryUsesTheIDsOfAnother(t *testing.T) {
	d, used := newDurable(t), map[string]string{}
	use := func(id, now string) {
		if before, is := used[id]; is {
			t.Errorf("%s: %s was used after %s", now, id, before)
		}
		used[id] = now
	}
	serve := func(now string) {
		t.Helper()
		use(d.status().FeedSession, now)
		id := execID(&d.enter(now)[0])
		use(id, now)
		if parts := strings.Split(id, "-"); !strings.HasPrefix(now, "day") { // whether places in the log meet is chance
			use("the suffix "+strings.Join(parts[3:], ""), now)
		}
	}
	backUp := func() (dir string, client durable) {
		leader := d.whole() // a follower may lack the last entry
		d.stopAll()
		dir = filepath.Join(t.TempDir(), "backup")
		expectOutput(t, 0, []string{"backup", "-c", d.file[leader], "-o", dir})
		return dir, *d
	}
	newDay := func(session string) {
		expectOutput(t, 0, []string{"admin", "new-day", "-c", d.file[1], "--feed-session", session})
		serve("day-" + session)
	}
	d.startAll()
	serve("start")
	first, client := backUp()
	for _, now := range []string{"restore", "same-restore"} {
		d.stopAll()
		*d = client
		d.restore(first)
		serve(now)
	}
	d.until("the rules have a next day", func() bool { return d.status().ClusterVersion >= book.DayVersion })
	newDay("MON0000001")
	newDay("TUE0000001")

	kept := d.whole()
	d.stopAll()
	d.must(os.RemoveAll(d.journal(kept%3 + 1)))
	d.must(os.RemoveAll(d.journal((kept+1)%3 + 1)))
	d.startAll()
	d.until("all replicas wait", func() bool {
		v := anyCluster.Look(d.addresses, false)
		return v.Replicas[0].Waits != "" && v.Replicas[1].Waits != "" && v.Replicas[2].Waits != ""
	})
	expectOutput(t, 0, []string{"recover", "-c", d.file[kept], "--continue-from", fmt.Sprint(kept)})
	serve("recovery")
	for id := 1; id <= 3; id++ {
		d.until(fmt.Sprint("replica ", id, " leads"), func() bool {
			leader := d.leader(0)
			if leader != id {
				_, _ = d.client(leader).SwitchoverBy("", d.addresses[leader], id) // refused while it is behind
			}
			return leader == id
		})
		use(execID(&d.enter(fmt.Sprint("leader-", id))[0]), "switchover")
	}
	second, _ := backUp()
	d.restore(second)
	serve("restore-of-recovery")

	d.stopAll()
	d.NextOut, d.ExecIDs = 1, nil
	for id := 1; id <= 3; id++ {
		d.must(os.RemoveAll(d.journal(id)))
		d.start(id, "--found")
	}
	serve("new-cluster")
}

// Snapshots, the archive and the ids change while backups are taken. Each is whole.
func TestBackupsUnderLoad(t *testing.T) {
	d := newDurable(t)
	d.restore(filepath.Join(d.unpack("backup-format-1"), "backup"))
	d.status()
	s := d.logOn()
	const backups = 6
	dir, ended := t.TempDir(), make(chan error, 1)
	go func() {
		for n := range backups {
			to := filepath.Join(dir, fmt.Sprint(n))
			for _, words := range [][]string{{"backup", "-o", to}, {"journal", "verify"}} {
				if out, err := programCommand(append(words, "-c", d.file[1+n%3])...).CombinedOutput(); err != nil {
					ended <- fmt.Errorf("%s: %w\n%s", words, err, out)
					return
				}
			}
		}
		ended <- nil
	}()
	for n := 0; len(ended) == 0; n++ {
		s.buy(fmt.Sprint("load-", n), book.ImmediateOrCancel)
		if m := s.next(); m.ExecType == '0' {
			s.next() // its cancel
		}
	}
	s.end()
	d.must(<-ended)
	d.stopAll()
	d.restore(filepath.Join(dir, fmt.Sprint(backups-1)))
	if s := d.status(); s.Resting != d.Resting || s.Orders <= 710 {
		t.Errorf("%d of %d orders rest", s.Resting, s.Orders)
	}
}

// An operator restores an early backup by mistake, and then a later one. The orders between the two
// restores are lost, although the present history has no mark where they begin.
func TestTheLossesOfAMistakenRestoreAreListed(t *testing.T) {
	d := newDurable(t)
	backUp := func() (dir string, client durable) {
		leader := d.whole()
		d.stopAll()
		dir = filepath.Join(t.TempDir(), "backup")
		expectOutput(t, 0, []string{"backup", "-c", d.file[leader], "-o", dir})
		return dir, *d
	}
	d.startAll()
	d.enter("monday")
	monday, mondayClient := backUp()
	d.startAll()
	d.enter("tuesday")
	tuesday, tuesdayClient := backUp()
	*d = mondayClient
	d.restore(monday)
	d.enter("mistaken")
	leader := d.whole()
	d.stopAll()
	old := filepath.Join(t.TempDir(), "old")
	d.must(os.Rename(d.journal(leader), old))
	*d = tuesdayClient
	d.restore(tuesday)
	d.enter("kept")
	expectOutput(t, 0, []string{"recover", "-c", d.file[d.whole()], "--lost", t.TempDir(), "--old-journal", old},
		"with 1 orders", "the old journals of the other replicas were not compared")
}

// Until a restored cluster has executed a command, nothing shows that the old entries are given up.
func TestNoEmptyListOfLossesBeforeTheClusterContinues(t *testing.T) {
	d := newDurable(t)
	backup, old := filepath.Join(t.TempDir(), "backup"), filepath.Join(t.TempDir(), "old")
	d.startAll()
	d.enter("kept")
	leader := d.whole()
	d.stopAll()
	expectOutput(t, 0, []string{"backup", "-c", d.file[leader], "-o", backup})
	d.startAll()
	d.enter("lost")
	leader = d.whole()
	d.stopAll()
	d.must(os.Rename(d.journal(leader), old))
	expectOutput(t, 0, []string{"restore", backup, "-c", d.file[leader]})
	j, err := journal.Open(d.journal(leader), journal.Options{})
	d.must(err)
	at, noCommands := j.Last(), []byte{1} // the first entry of a leader
	at.Index++
	at.Offset += 64
	at.Chain = crc32.Update(at.Chain, crc32.MakeTable(crc32.Castagnoli), noCommands)
	j.Append(journal.Record{After: at, Epoch: 1, Payload: noCommands})
	d.must(j.Close())
	_, said, status := run(t, "", "recover", "-c", d.file[leader], "--lost", t.TempDir(), "--old-journal", old)
	if status != exitFailed || !strings.Contains(said, "has not continued from there yet") {
		t.Errorf("status %d: %s", status, said)
	}
}
