package replica

import (
	"context"
	"slices"
	"testing"
	"time"

	"exchange/consensus/journal"
)

// siteCases are the rare ways in which the loss of a site goes. The seed chooses their details.
var siteCases = map[string]func(o *operator, voters, standby []*host){
	"takeover given up":         (*operator).giveUpTakeOver,
	"takeover comes to nothing": (*operator).bootBesideOldSite,
	"standby has most":          (*operator).loseDisksBesideStandby,
	"removed member returns":    (*operator).removeOldSite,
	"voters lost entries":       (*operator).forkBeforeTheBase,
}

func operateSiteCase(t *testing.T, seed uint64, name string) *operator {
	return withTwoSites(t, seed, DurabilityDisk, func(o *operator, voters, standby []*host) {
		o.note("-- %s", name)
		o.done[name]++
		o.settle()
		siteCases[name](o, voters, standby)
	})
}

// failedTakeOver ends the voters, and then the standby that has taken over. The voters return, and
// trade without knowing of it.
func (o *operator) failedTakeOver(voters, standby []*host) {
	o.end(pick(o.random, stopped, killed), voters...)
	for _, h := range standby {
		h.fenced = true // the checks are about the history of the voters
	}
	o.run(time.Second, nil)
	if err := o.takeOver(standby[0], seatsOf(standby), func() {}); err != nil {
		o.find("the standby does not take over: %v", err)
	}
	o.end(pick(o.random, stopped, killed), standby...)
	o.start(voters...)
	o.awaitLeader("the voters do not return")
	o.tradeMuch()
}

func (o *operator) awaitLeader(otherwise string) {
	if o.finding == nil && !o.run(20*time.Second, func() bool { return o.leader() != nil }) {
		o.find("%s%s", otherwise, o.describe())
	}
}

// keepsItsHistory lets time pass, in which none of the hosts may follow a takeover.
func (o *operator) keepsItsHistory(voters []*host) {
	o.run(7*time.Second, nil)
	for _, h := range voters {
		f, _ := readEpochFile(h.disk, journalDir)
		if f.Record.Begun.TakeOver.At != 0 || f.Members != nil && f.Members.TookOver != 0 {
			o.find("replica %d gives its history up for a takeover that came to nothing", h.id)
		}
	}
	o.awaitLeader("the voters do not go on")
	o.tradeMuch()
}

// The removed hosts have no say, whichever side starts first, and even if they run.
func (o *operator) giveUpTakeOver(voters, standby []*host) {
	o.failedTakeOver(voters, standby)
	for _, h := range standby[:2+o.random.IntN(2)] {
		o.complete(RemoveMember, h.id)
	}
	o.tradeMuch()
	restarts := o.random.IntN(2) == 0
	if restarts {
		o.end(stopped, voters...)
	}
	o.start(standby[o.random.IntN(len(standby)):]...)
	o.run(time.Duration(o.random.IntN(3000))*time.Millisecond, nil)
	o.start(voters...)
	o.keepsItsHistory(voters)
}

// Without a removal, neither side ends the other. A voter may even restart meanwhile.
func (o *operator) bootBesideOldSite(voters, standby []*host) {
	o.failedTakeOver(voters, standby)
	o.start(standby[o.random.IntN(2):]...)
	o.run(time.Second, nil)
	if h := pick(o.random, voters...); o.random.IntN(2) == 0 {
		o.end(pick(o.random, stopped, killed), h)
		o.run(time.Second, nil)
		o.start(h)
	}
	o.keepsItsHistory(voters)
	if o.random.IntN(2) == 0 {
		return
	}
	o.note("the operator stops the voters, to continue with the takeover")
	o.end(stopped, voters...)
	o.accepted[0] = listedLoss{unknown: true}
	for _, h := range standby {
		h.fenced = false
	}
	o.start(standby...)
	o.awaitLeader("the takeover does not continue")
	o.bringBack()
}

// Two voters lose their disks while the third is behind. The stated loss of each choice is the real
// one, and the recommended choice loses nothing.
func (o *operator) loseDisksBesideStandby(voters, standby []*host) {
	behind := pick(o.random, voters...)
	o.end(stopped, behind)
	o.awaitLeader("two voters do not go on")
	o.tradeMuch()
	o.run(time.Second, nil)
	had := slices.Clone(o.leader().ledger.orders)
	for _, h := range voters {
		if h != behind {
			o.end(killed, h)
			h.disk = o.newDisk()
		}
	}
	o.end(stopped, standby[:o.random.IntN(3)]...)
	o.start(voters...)
	o.run(8*time.Second, nil)

	cfg := o.config(nil)
	s, _ := FindSurvivors(context.Background(), &cfg)
	best, found := s.Best()
	stated, _ := MayBeLost(s.Standings, behind.id)
	if real := s.Standings[standby[2].id-1].Last.Index - s.Standings[behind.id-1].Last.Index; stated < real {
		o.find("the stated loss of replica %d is %d entries, and the standby has %d more", behind.id, stated, real)
	}
	if !found || best.TakeOver != seatsOf(voters) {
		o.find("recover recommends %+v%s", best, o.describe())
		return
	}
	stated, _ = MayBeLost(s.Standings, best.From)
	o.accepted[0] = listedLoss{entries: stated}
	if err := o.takeOver(behind, best.TakeOver, func() {}); err != nil {
		o.find("the recommended choice fails: %v%s", err, o.describe())
	}
	o.bringBack()
	if leader := o.leader(); o.finding == nil && !slices.Equal(leader.ledger.orders[:min(len(had), len(leader.ledger.orders))], had) {
		o.find("the recommended choice loses orders that the standby had")
	}
}

// loseWithOrders takes over without the voters, and returns their leader with its orders.
func (o *operator) loseWithOrders(voters, standby []*host) (*host, []string) {
	o.awaitLeader("the voters do not go on")
	o.tradeMuch()
	o.run(time.Second, nil)
	if o.finding != nil {
		return nil, nil
	}
	leader := o.leader()
	had := slices.Clone(leader.ledger.orders)
	o.end(stopped, voters...)
	o.accepted[0] = listedLoss{unknown: true}
	o.takeOverWithFaults(standby)
	o.separate(nil)
	return leader.host, had
}

// The new site removes the old members before they return. They still list what they have lost.
func (o *operator) removeOldSite(voters, standby []*host) {
	o.separate(voters)
	leader, had := o.loseWithOrders(voters, standby)
	for _, h := range voters {
		o.complete(RemoveMember, h.id)
	}
	o.start(voters...)
	o.run(5*time.Second, nil)
	o.checkListOfLosses(leader, had)
}

// The standby has entries that no voter's disk gets before the power fails. The voters give their
// numbers to other orders, so the two histories part before the base of the takeover.
func (o *operator) forkBeforeTheBase(voters, standby []*host) {
	o.stopDisks(ids(voters)...)
	o.enter(10 + o.random.IntN(30))
	o.run(100*time.Millisecond, nil)
	o.separate(voters)
	o.end(power, voters...)
	o.start(voters...)
	leader, had := o.loseWithOrders(voters, standby)
	o.bringBack()
	o.checkListOfLosses(leader, had)
}

// checkListOfLosses compares what a host has set aside for the takeover with the orders that it
// had, and that the new history lacks.
func (o *operator) checkListOfLosses(h *host, had []string) {
	if o.awaitLeader("the new site does not run"); o.finding != nil {
		return
	}
	kept := o.leader().ledger.orders
	lost := slices.DeleteFunc(had, func(order string) bool { return slices.Contains(kept, order) })
	var listed []string
	o.mu.Lock()
	for dir := range o.folders {
		a, err := journal.ReadAside(h.disk, dir)
		if err != nil || a.TookOver.IsZero() {
			continue
		}
		_ = journal.Salvage(dir, journal.Options{Disk: h.disk}, a.First-1, func(r journal.Record) bool {
			if order, _ := ApplicationPayload(r.Payload); len(order) > 0 && r.After.Index <= a.Last {
				listed = append(listed, string(order))
			}
			return true
		})
	}
	o.mu.Unlock()
	// A snapshot may stand for the first ones, which the daily records have.
	pruned := len(listed) > 0 && len(listed) < len(lost) && !o.hasEntryOf(h, lost[0])
	if pruned {
		lost = lost[len(lost)-len(listed):]
	}
	if !slices.Equal(listed, lost) {
		o.find("replica %d lists the orders %v as lost, in place of %v", h.id, listed, lost)
	}
}

// hasEntryOf reports whether any folder of the host has the entry of an order.
func (o *operator) hasEntryOf(h *host, order string) (has bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for dir := range o.folders {
		_ = journal.Salvage(dir, journal.Options{Disk: h.disk}, 0, func(r journal.Record) bool {
			payload, _ := ApplicationPayload(r.Payload)
			has = has || string(payload) == order
			return !has
		})
	}
	return has
}
