package week

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/replicaapi"
	"exchange/internal/wait"
)

// running lists the replicas, without the one that is away.
func (l *life) running() (ids []int) {
	for id := 1; id <= l.o.Cluster.Replicas; id++ {
		if id != l.absent {
			ids = append(ids, id)
		}
	}
	return ids
}

func (l *life) takeDown(_ context.Context, r request) error {
	l.absent = r.replica()
	if r.verb == "stop" {
		return l.stop(l.absent)
	}
	_, err := l.cluster.Kill(l.absent, true)
	return cmp.Or(err, l.cluster.Ended(l.absent, l.o.Patience))
}

func (l *life) start(ctx context.Context, _ request) error { return l.replicaReturns(ctx) }

// upgrade starts a stopped replica with the new program. After the last one, the operator uses it.
func (l *life) upgrade(ctx context.Context, r request) error {
	l.cluster.Install(r.replica(), l.o.Cluster.Binary)
	if err := l.replicaReturns(ctx); err != nil || r.replica() < l.o.Cluster.Replicas {
		return err
	}
	l.program = l.o.Cluster.Binary
	_, err := l.awaitVersion(ctx)
	return err
}

// frozenFor is long enough for another leader, and for OUCH clients to leave the replica.
const frozenFor = 2 * time.Second

func (l *life) stall(ctx context.Context, r request) error {
	_, err := l.cluster.Pause(r.replica())
	wait.Sleep(ctx, frozenFor)
	return errors.Join(err, l.cluster.Resume(r.replica()))
}

// switchover gives the command only the leader's address, as an operator on another host does.
func (l *life) switchover(ctx context.Context, r request) (err error) {
	_, timeout := l.awaitLeader(ctx, "a switchover", func(leader *replicaapi.Status, _ cluster.Survey) bool {
		_, err = l.operate(ctx, "admin", r.verb, "--http", "https://"+l.member(leader.ID).Admin,
			"--operator", l.office.remote.name, "--password-file", l.passwordFile(),
			"--tls-authority", l.authority(), "--tls-name", l.adminName(leader.ID))
		return err == nil
	})
	if err != nil {
		l.incident(checkAnswers, "each switchover with the leader's address fails [%v]", err)
		return nil
	}
	return timeout
}

func (l *life) changeVote(ctx context.Context, r request) error {
	l.absent = 0
	if r.verb == "member/demote" {
		l.absent = r.replica()
	}
	_, err := l.admin(ctx, append(strings.Split(r.verb, "/"), r.values["id"])...)
	return err
}

// erase gives a stopped replica a new disk for its journal. Its archive stays.
func (l *life) erase(_ context.Context, r request) error {
	return os.RemoveAll(l.cluster.Journal(r.replica()))
}

// damageDay damages the files of a stopped replica's oldest finished day, if it has one.
func (l *life) damageDay(_ context.Context, r request) error {
	days, _ := filepath.Glob(filepath.Join(l.cluster.Journal(r.replica()), "records", "*DAY*"))
	if len(days) < 2 {
		return errNothingToDo
	}
	return filepath.WalkDir(days[0], func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		return damage(path)
	})
}

func (l *life) archive(replica int) string {
	name := fmt.Sprint("archive-", replica)
	if replica == 1 {
		name += fmt.Sprint("-", l.remounts)
	}
	return filepath.Join(l.scratch, name)
}

// remount gives the archive of replica 1 a new path. The other replicas then cannot find the
// archive that its backup names, as if they ran on other hosts.
func (l *life) remount() error {
	old := l.archive(1)
	l.remounts++
	if err := os.Rename(old, l.archive(1)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// moveDays is the evening's job that moves finished days. A move that fails is repeated tomorrow.
func (l *life) moveDays(ctx context.Context) {
	for _, id := range l.running() {
		l.available(ctx, checkExport, fmt.Sprint("records move at replica ", id), func() error {
			_, err := l.operate(ctx, "records", "move", "-c", l.cluster.Config(id), "--to", l.archive(id), "--leave", "1")
			return err
		})
	}
}

// unmount leaves an empty directory in place of a replica's archive, until the evening is over.
func (l *life) unmount(_ context.Context, r request) error {
	dir := l.archive(r.replica())
	if _, err := os.Stat(dir); err != nil || l.unmounted != 0 {
		return errNothingToDo
	}
	l.unmounted = r.replica()
	return cmp.Or(os.Rename(dir, dir+".away"), os.Mkdir(dir, 0o700))
}

// mount brings the days of an unmounted archive back, beside those that were moved meanwhile.
func (l *life) mount() error {
	if l.unmounted == 0 {
		return nil
	}
	dir := l.archive(l.unmounted)
	l.unmounted = 0
	entries, err := os.ReadDir(dir + ".away")
	for _, e := range entries {
		failed := os.Rename(filepath.Join(dir+".away", e.Name()), filepath.Join(dir, e.Name()))
		if !errors.Is(failed, fs.ErrExist) { // A replica with a new disk fetches the day, and moves it again.
			err = errors.Join(err, failed)
		}
	}
	return errors.Join(err, os.RemoveAll(dir+".away"))
}

// backup takes a backup at a replica. Unless it fails or warns, it must have the newest trade. A
// running replica's disk may lag, so its backup needs only the newest trade of the last evening.
func (l *life) backup(ctx context.Context, r request) error {
	var known feedSession
	if r.replica() == l.absent {
		known, _ = l.feed.replay(l.days[l.today].session)
	} else if l.today > 0 {
		known = l.compared.feed[l.today-1]
	}
	dir := filepath.Join(l.scratch, "backup")
	defer os.RemoveAll(dir)
	ctx, cancel := context.WithTimeout(ctx, l.o.Patience)
	defer cancel()
	said, err := exec.CommandContext(ctx, l.program, "backup", "-c", l.cluster.Config(r.replica()), "-o", dir).CombinedOutput()
	if err != nil && r.replica() == 1 && l.absent != 1 { // The plan never harms that replica's disk.
		l.incident(checkExport, "the backup of replica 1 fails [%s]", bytes.TrimSpace(said))
	}
	if err != nil || bytes.Contains(bytes.ToLower(said), []byte("warning")) || len(known.trades) == 0 {
		return nil
	}
	newest := known.trades[len(known.trades)-1].match
	rows, err := l.exportAll(ctx, "trades", "--dir", dir)
	if err != nil && !l.venue.archives {
		l.incident(checkExport, "the backup of replica %d gave no warning, but is not whole [%v]", r.replica(), err)
	}
	if err == nil && !slices.ContainsFunc(exportOf(0, rows).rows, func(r row) bool { return r.match >= newest }) {
		l.incident(checkExport, "the backup of replica %d ends before trade %d of the feed, without a warning",
			r.replica(), newest)
	}
	return nil
}

// restoreOvernight restores the cluster, and begins the next day with new sequence numbers.
func (l *life) restoreOvernight(ctx context.Context) error {
	if err := cmp.Or(l.remount(), l.restore(ctx)); err != nil {
		return err
	}
	if l.venue.archives {
		l.moveDays(ctx) // The move tells replica 1 the new path.
	}
	l.askForNewDay(ctx, "reset=reset")
	leader, err := l.awaitNextDay(ctx)
	if err != nil {
		return err
	}
	l.dayBegan(leader)
	return l.everybody(ctx, func(t *trader, ctx context.Context) error {
		if t.resets == daily && !t.ouch {
			return nil // It does so every morning.
		}
		return t.renumber(ctx)
	})
}
