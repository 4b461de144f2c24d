package drill

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/internal/wait"
)

// recoverNeedlessly orders the cluster to continue from a replica that is behind, while the others
// only stand still. They go on, which has to end the order. At the next outage the same process is
// behind again, and the cluster must not continue from it.
func (o operator) recoverNeedlessly(leader int) error {
	chosen := o.anyBut(leader)
	others := o.except(chosen)
	freeze := func(id int) error {
		_, err := o.own.Pause(id)
		return err
	}
	return inOrder(
		o.stop(chosen), o.trade, forEach(freeze, others...), o.start(chosen), o.mustWait("does not answer", chosen),
		func() error { return o.orderRecovery(chosen, forEach(o.own.Resume, others...)) },
		o.whole, o.trade,
		forEach(freeze, chosen), o.trade, o.stop(others...), forEach(o.own.Resume, chosen), o.start(others...),
	)
}

// orderRecovery runs `exchange recover --continue-from`, and does a step when the replica has the
// order. The command has to say that the order has ended.
func (o operator) orderRecovery(from int, meanwhile func() error) error {
	running, ended := context.WithCancel(o.ctx)
	output := make(chan string, 1)
	go func() {
		defer ended()
		command := o.own.Command(running, "recover", "-c", o.own.Config(from), "--continue-from", strconv.Itoa(from))
		said, err := command.CombinedOutput()
		output <- fmt.Sprintf("%s (%v)", strings.TrimSpace(string(said)), err)
	}()
	err := inOrder(func() error { return o.awaitOrder(running, from) }, meanwhile)
	if err != nil {
		ended()
		return fmt.Errorf("%w; recover says: %s", err, <-output)
	}
	if said := <-output; !strings.Contains(said, "was withdrawn") {
		return fmt.Errorf("--continue-from %d must be withdrawn when the others continue, but recover says: %s", from, said)
	}
	return nil
}

// orderLook is how often a replica is asked whether it has an order.
const orderLook = 20 * time.Millisecond

// awaitOrder waits until the replica has an order to continue.
func (o operator) awaitOrder(ctx context.Context, id int) error {
	cfg, err := config.Load(o.own.Config(id))
	if err != nil {
		return err
	}
	on, err := cfg.Host()
	if err != nil {
		return err
	}
	on.Members = slices.DeleteFunc(on.Members, func(m replica.Member) bool { return m.ID != id })
	for !replica.Survey(ctx, &on)[0].Ordered {
		if wait.Sleep(ctx, orderLook) != nil {
			return fmt.Errorf("replica %d did not receive --continue-from", id)
		}
	}
	return nil
}
