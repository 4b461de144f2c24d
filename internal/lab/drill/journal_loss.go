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
	operator.harmTwoJournals, operator.emptyAllJournals, operator.deleteDirectories,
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

// emptyAllJournals truncates all segments of all replicas, so only their memory has the orders.
func (o operator) emptyAllJournals(int) error {
	return o.awaitRepairs(func(id int) error {
		files, err := o.journalFiles(id, ".segment")
		for _, name := range files {
			err = errors.Join(err, os.Truncate(name, 0))
		}
		return err
	}, o.all()...)
}

// deleteDirectories deletes the journal's directory of all replicas but one, whose archive keeps
// the old reports. The others must save their states and stop, and are then started again.
func (o operator) deleteDirectories(leader int) error {
	ids := o.except(o.anyBut(leader))
	remove := func(id int) error {
		o.own.Hold(id)
		// Rename it first, because the replica may add files while the directory is being emptied.
		return errors.Join(o.putAway(id), os.RemoveAll(o.own.SpareJournal(id)))
	}
	stopped := func(id int) error {
		_, err := o.own.ExitStatus(o.ctx, id)
		return err
	}
	return inOrder(forEach(remove, ids...), forEach(stopped, ids...), o.start(ids...))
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
