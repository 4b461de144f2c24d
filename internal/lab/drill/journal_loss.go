package drill

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"exchange/internal/cluster"
	"exchange/internal/replicaapi"
)

// journalLosses harm the journals of running replicas, one in each run. Each returns when the
// replicas have dealt with the harm.
var journalLosses = []func(o operator, leader int) error{
	operator.harmTwoJournals, operator.emptyAllJournals, operator.deleteAllDirectories,
}

// loseJournals does the harm of this run, and then cuts the power of all replicas. So every
// acknowledged order has to be in the repaired journals.
func (s *scene) loseJournals(ctx context.Context, leader int) (int64, error) {
	o, at := operator{s, ctx}, cluster.Monotonic()
	before, err := o.lineage()
	if err != nil {
		return 0, err
	}
	harm := func() error { return journalLosses[(s.report.Runs-1)%len(journalLosses)](o, leader) }
	if err := inOrder(harm, o.whole, o.trade, o.powerCut, o.start(o.all()...)); err != nil {
		return 0, err
	}
	return at, o.continues(before)
}

// harmTwoJournals deletes the leader's open segment, and changes a bit in that of a follower.
func (o operator) harmTwoJournals(leader int) error {
	return o.awaitRepairs(func(id int) error {
		if id != leader {
			_, err := o.changeBit(id, ".segment")
			return err
		}
		files, err := o.journalFiles(id, ".segment")
		if err != nil {
			return err
		}
		return os.Remove(slices.Max(files))
	}, leader, o.anyBut(leader))
}

// emptyAllJournals deletes all segments of all replicas, so only their memory has the orders.
func (o operator) emptyAllJournals(int) error {
	return o.awaitRepairs(func(id int) error {
		files, err := o.journalFiles(id, ".segment")
		for _, name := range files {
			err = errors.Join(err, os.Remove(name))
		}
		return err
	}, o.all()...)
}

// deleteAllDirectories deletes the journal's directory of every replica. Each must save its state
// and stop, and is then started again.
func (o operator) deleteAllDirectories(int) error {
	remove := func(id int) error {
		o.own.Hold(id)
		// Rename it first, because the replica may add files while the directory is being emptied.
		return errors.Join(o.putAway(id), os.RemoveAll(o.own.SpareJournal(id)))
	}
	stopped := func(id int) error {
		_, err := o.own.ExitStatus(o.ctx, id)
		return err
	}
	return inOrder(forEach(remove, o.all()...), forEach(stopped, o.all()...), o.start(o.all()...))
}

// awaitRepairs harms the journals of the given replicas. It then waits until each has logged a
// repair, and no replica reports damage any more.
func (o operator) awaitRepairs(harm func(id int) error, ids ...int) error {
	repairs := func(id int) int {
		log, _ := os.ReadFile(o.own.Log(id))
		return bytes.Count(log, []byte(repairSaid))
	}
	before := map[int]int{}
	for _, id := range ids {
		before[id] = repairs(id)
	}
	repaired := func(s *replicaapi.Status) bool {
		count, harmed := before[s.ID]
		return s.JournalDamage == "" && (!harmed || s.JournalRepaired != "" && repairs(s.ID) > count)
	}
	return inOrder(forEach(harm, ids...), o.allShow("a repaired journal", repaired))
}

// journalFiles returns the files with a suffix in a replica's journal. There is at least one.
func (s *scene) journalFiles(id int, suffix string) ([]string, error) {
	files, err := filepath.Glob(filepath.Join(s.own.Journal(id), "*"+suffix))
	if err == nil && len(files) == 0 {
		err = fmt.Errorf("replica %d has no file *%s", id, suffix)
	}
	return files, err
}
