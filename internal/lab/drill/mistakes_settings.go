package drill

import (
	"fmt"
	"slices"

	"exchange/consensus/replica"
	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/replicaapi"
)

// lowLimit is the lowest limits.orders that a configuration may have.
const lowLimit = 16

// startWithLowLimit starts all replicas with a limit below the number of open orders, and then with
// the right one.
func (o operator) startWithLowLimit(int) error {
	all := o.all()
	lower := func(id int) error {
		return o.own.Configure(id, func(c *config.Config) { c.Limits.Orders = lowLimit })
	}
	return inOrder(
		o.awaitOpenOrders, o.stop(all...), forEach(lower, all...), o.mustRefuse("limits.orders", all...),
		forEach(o.resetConfig, all...), o.start(all...),
	)
}

// awaitOpenOrders waits until more orders are open than lowLimit allows.
func (o operator) awaitOpenOrders() error {
	_, err := awaitLeader(o.ctx, o.own, func(leader *replicaapi.Status) bool { return leader.Resting > 3*lowLimit })
	if err != nil {
		return fmt.Errorf("too few orders are open; choose a higher --rate: %w", err)
	}
	return nil
}

// raiseDurability goes from memory to disk. After a power cut the cluster has to continue by
// itself, which it would not with memory.
func (o operator) raiseDurability(int) error {
	all := o.all()
	return inOrder(
		o.stop(all...), o.setDurability(replica.DurabilityMemory), o.start(all...), o.inForce(replica.DurabilityMemory),
		o.changeInTurn(replica.DurabilityDisk), o.powerCut, o.start(all...),
	)
}

// lowerDurability goes to one-disk. After a power cut the operator puts the earlier files back and
// starts a majority. It has to wait for the others, whatever its files say: one of their disks may
// have the only copy of an order.
func (o operator) lowerDurability(int) error {
	late, first := o.minority(0)
	return inOrder(
		o.changeInTurn(replica.DurabilityOneDisk), o.powerCut,
		forEach(o.resetConfig, o.all()...), o.start(first...), o.mustWait("(durability one-disk)", first...),
		o.start(late...),
	)
}

// changeInTurn is a step that restarts one replica after another with a durability.
func (o operator) changeInTurn(to string) func() error {
	return func() error { return inOrder(o.setDurability(to), forEach(o.restart, o.all()...), o.inForce(to)) }
}

// setDurability is a step that writes a durability into the files of all replicas.
func (o operator) setDurability(to string) func() error {
	return forEach(func(id int) error {
		return o.own.Configure(id, func(c *config.Config) { c.Durability = to })
	}, o.all()...)
}

// inForce is a step that waits until the whole cluster acknowledges orders under a durability.
func (o operator) inForce(durability string) func() error {
	differs := func(r cluster.ReplicaStatus) bool { return r.Status == nil || r.Status.InForce != durability }
	return func() error {
		_, err := o.until(func(v cluster.Survey) bool { return !slices.ContainsFunc(v.Replicas, differs) }, o.all()...)
		if err != nil {
			return fmt.Errorf("all replicas have durability %s, but it is not in effect: %w", durability, err)
		}
		return inOrder(o.whole, o.trade)
	}
}

// resetConfig gives a replica the configuration that the drill began with.
func (o operator) resetConfig(id int) error { return o.own.Configure(id, func(*config.Config) {}) }
