package drill

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"exchange/internal/cluster"
)

// operator has the steps that mistakes consist of, for one run. ctx bounds all waits.
type operator struct {
	*scene
	ctx context.Context
}

// inOrder does the steps until one fails.
func inOrder(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// forEach is a step that does something with each of the replicas.
func forEach(do func(id int) error, ids ...int) func() error {
	return func() error {
		for _, id := range ids {
			if err := do(id); err != nil {
				return err
			}
		}
		return nil
	}
}

// start is a step that starts replicas.
func (o operator) start(ids ...int) func() error { return forEach(o.own.Restart, ids...) }

// stop is a step that stops replicas in good order, all at the same time.
func (o operator) stop(ids ...int) func() error {
	return func() error { return inOrder(forEach(o.own.Terminate, ids...), forEach(o.ended, ids...)) }
}

// restart stops and starts a replica, and waits until the cluster is whole again.
func (o operator) restart(id int) error { return inOrder(o.stop(id), o.start(id), o.whole) }

// powerCut ends all replicas. Their disks lose what was not synced.
func (o operator) powerCut() error {
	return inOrder(forEach(o.cut, o.all()...), forEach(o.ended, o.all()...))
}

// whole waits until a leader takes orders and all replicas vote.
func (o operator) whole() error {
	_, err := o.own.WaitServing(o.ctx)
	return err
}

// trade waits until each client has had new answers.
func (o operator) trade() error { return o.moreAnswers(o.ctx) }

// until asks the replicas until ok says yes.
func (o operator) until(ok func(cluster.Survey) bool, ids ...int) (cluster.Survey, error) {
	addresses := map[int]string{}
	for _, id := range ids {
		addresses[id] = o.own.HTTP()[id]
	}
	return o.own.Client().WaitFor(o.ctx, addresses, ok)
}

// mustWait is a step that checks that the replicas take no orders, and that each gives a reason
// with the text in it.
func (o operator) mustWait(reason string, ids ...int) func() error {
	return func() error {
		v, err := o.until(func(v cluster.Survey) bool {
			return v.Leader != 0 || !slices.ContainsFunc(v.Replicas, func(r cluster.ReplicaStatus) bool {
				return !strings.Contains(r.Waits, reason)
			})
		}, ids...)
		switch {
		case err != nil:
			return fmt.Errorf("replicas %v have to wait and say %q: %w", ids, reason, err)
		case v.Leader != 0:
			return fmt.Errorf("replicas %v have to wait, but replica %d takes orders", ids, v.Leader)
		}
		return nil
	}
}

// mustRefuse is a step that starts the replicas. It checks that each ends with status 2, gives a
// reason with the text in it, and leaves the files of its journal as they were.
func (o operator) mustRefuse(reason string, ids ...int) func() error {
	before := map[int]fileSums{}
	read := func(id int) (err error) {
		before[id], err = sumFiles(o.own.Journal(id))
		return err
	}
	check := func(id int) error {
		status, err := o.own.ExitStatus(o.ctx, id)
		if err != nil {
			return fmt.Errorf("replica %d has to refuse to start, but still runs: %w", id, err)
		}
		if said := o.own.LastWords(id); status != 2 || !strings.Contains(said, reason) {
			return fmt.Errorf("replica %d has to end with status 2 and say %q, but has status %d: %s", id, reason, status, said)
		}
		after, err := sumFiles(o.own.Journal(id))
		if changed := before[id].differences(after); err == nil && len(changed) > 0 {
			return fmt.Errorf("replica %d refused to start, but changed its journal: %s", id, strings.Join(changed, ", "))
		}
		return err
	}
	return func() error { return inOrder(forEach(read, ids...), o.start(ids...), forEach(check, ids...)) }
}

// anyBut chooses one of the other replicas.
func (o operator) anyBut(id int) int { return o.except(id)[o.rng.IntN(o.o.Cluster.Replicas-1)] }

// minority chooses the largest minority that does not have the replica, and returns the others too.
func (o operator) minority(without int) (few, others []int) {
	for _, i := range o.rng.Perm(o.o.Cluster.Replicas) {
		if id := i + 1; id != without && len(few) < o.o.Cluster.Replicas/2 {
			few = append(few, id)
		}
	}
	return few, o.except(few...)
}

// all returns the ids of all replicas.
func (s *scene) all() []int { return s.except() }

// except returns the ids of all other replicas.
func (s *scene) except(these ...int) (ids []int) {
	for id := 1; id <= s.o.Cluster.Replicas; id++ {
		if !slices.Contains(these, id) {
			ids = append(ids, id)
		}
	}
	return ids
}
