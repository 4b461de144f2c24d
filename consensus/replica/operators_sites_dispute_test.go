package replica

import (
	"slices"
	"strings"
	"testing"
	"time"

	"exchange/consensus"
	"exchange/internal/consensus/epoch"
	"exchange/internal/testnet"
)

// Both sites have traded since a takeover. Whichever of them restarts, no history may end before
// the operator has chosen, and both choices must work.
func TestOnlyAnOperatorChoosesBetweenSitesThatHaveTraded(t *testing.T) {
	if !testnet.Long {
		t.Skip("it takes seconds, and runs with the tag long")
	}
	meetings := []func(o *operator, voters, standby []*host){
		(*operator).restartBesideTakeOver, (*operator).bootBothSites, (*operator).returnToRunningTakeOver,
	}
	choices := []func(o *operator, voters, standby []*host){(*operator).stayWithOldSite, (*operator).confirmTakeOver}
	for seed := range len(meetings) * len(choices) {
		o := withTwoSites(t, uint64(seed), DurabilityDisk, func(o *operator, voters, standby []*host) {
			o.settle()
			o.failedTakeOver(voters, standby)
			meetings[seed/len(choices)](o, voters, standby)
			o.waitsForChoice(voters)
			if o.finding == nil {
				choices[seed%len(choices)](o, voters, standby)
			}
		})
		if o.finding != nil {
			t.Errorf("seed %d: %v\n%s", seed, o.finding, strings.Join(o.log, "\n"))
		}
	}
}

// An old site whose journals end where the takeover continues has nothing to lose.
func TestASiteWithoutFurtherEntriesFollowsATakeOver(t *testing.T) {
	o := withTwoSites(t, 1, DurabilityDisk, func(o *operator, voters, standby []*host) {
		o.settle()
		o.tradeMuch()
		o.run(time.Second, nil)
		o.end(killed, voters...)
		o.accepted[0] = listedLoss{unknown: true}
		o.takeOverWithFaults(standby)
		o.end(stopped, standby...)
		o.bringBack()
	})
	if o.finding != nil {
		t.Errorf("%v\n%s", o.finding, strings.Join(o.log, "\n"))
	}
}

// The old site trades on behind a cut link, and so has not started since the takeover. By the
// clocks it looks like a site that was down all the time, as does one whose clocks are behind.
func TestASiteThatTradedWithoutARestartWaitsForTheOperator(t *testing.T) {
	for seed, choose := range []func(*operator, []*host, []*host){(*operator).stayWithOldSite, (*operator).confirmTakeOver} {
		o := withTwoSites(t, uint64(seed), DurabilityDisk, func(o *operator, voters, standby []*host) {
			o.settle()
			o.separate(voters)
			for _, h := range standby {
				h.fenced = true
			}
			o.run(3*time.Second, nil)
			if err := o.takeOver(standby[0], seatsOf(standby), func() {}); err != nil {
				o.find("the standby does not take over: %v", err)
			}
			o.tradeMuch()
			o.end(stopped, o.hosts...)
			o.separate(nil)
			o.start(o.hosts...)
			o.waitsForChoice(o.hosts)
			if o.finding == nil {
				choose(o, voters, standby)
			}
		})
		if o.finding != nil {
			t.Errorf("seed %d: %v\n%s", seed, o.finding, strings.Join(o.log, "\n"))
		}
	}
}

func TestWhichJournalsATakeOverMayLack(t *testing.T) {
	at := func(index uint64) consensus.Position { return consensus.Position{Index: index} }
	second := epoch.TakeOver{At: 20, Base: at(200)}
	second.Earlier[0] = epoch.Fork{At: 10, Base: at(100)}
	for _, c := range []struct {
		tookOver, last uint64
		votes, want    bool
	}{
		{10, 201, false, true}, {10, 200, true, false}, {10, 150, false, false}, {10, 150, true, true},
		{0, 150, false, true}, {0, 100, true, false}, {0, 0, true, false},
	} {
		if got := mayLack(second, c.tookOver, at(c.last), c.votes); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

func (o *operator) restartBesideTakeOver(voters, standby []*host) {
	o.start(standby...)
	o.end(killed, voters[0])
	o.run(time.Second, nil)
	o.start(voters[0])
	if !o.run(20*time.Second, func() bool { return lives(voters[0].process.Load()) }) {
		o.find("a single voter does not return to its running cluster%s", o.describe())
	}
	if o.takeOver(standby[0], seatsOf(standby), func() {}) == nil {
		o.find("a takeover is confirmed while the old voters run")
	}
	o.end(killed, voters...)
	o.waitsForChoice(standby)
	o.start(voters...)
}

func (o *operator) bootBothSites(voters, standby []*host) {
	o.end(power, voters...)
	o.start(o.hosts...)
	o.waitsForChoice(standby)
}

// returnToRunningTakeOver also cuts the link, which must not end the wait of the old voters.
func (o *operator) returnToRunningTakeOver(voters, standby []*host) {
	o.end(stopped, voters...)
	o.start(standby...)
	o.run(3*time.Second, nil)
	o.start(voters...)
	o.run(time.Second, nil)
	o.separate(voters)
	o.waitsForChoice(voters)
	o.separate(nil)
}

func (o *operator) waitsForChoice(hosts []*host) {
	o.run(stillRuns+time.Second, nil)
	o.findsNoMarketAt(hosts)
	for _, h := range hosts {
		if p := h.process.Load(); p == nil || !strings.Contains(p.replica.Waits(), "you must choose") {
			o.find("replica %d does not wait for the operator%s", h.id, o.describe())
		}
	}
}

// stayWithOldSite accepts no loss, so checkLeader finds any missing order of the old site.
func (o *operator) stayWithOldSite(voters, standby []*host) {
	if s, err := o.survey(voters[0]); err != nil || s.List.TookOver != 0 {
		o.find("a command at the old site goes by the list %+v: %v", s.List, err)
	}
	o.end(stopped, o.hosts...)
	o.start(voters...)
	o.awaitLeader("the voters do not return")
	for _, h := range standby[:2] {
		o.complete(RemoveMember, h.id)
	}
	o.tradeMuch()
	o.end(stopped, voters...)
	o.start(o.hosts...)
	o.keepsItsHistory(voters)
}

func (o *operator) confirmTakeOver(voters, standby []*host) {
	tookOver := standby[0].process.Load().replica.Members().TookOver
	had := o.numbered[o.session]
	o.accepted[0] = listedLoss{unknown: true}
	for _, h := range standby {
		h.fenced = false
	}
	if err := o.takeOver(standby[0], seatsOf(standby), func() {}); err != nil {
		o.find("the takeover is not confirmed: %v%s", err, o.describe())
	}
	o.bringBack()
	if o.session != tookOver {
		o.find("the history is %d, and not that of the takeover", o.session)
	}
	if !slices.ContainsFunc(voters, func(h *host) bool { return o.listsLost(h, had[len(had)]) }) {
		o.find("no old voter lists order %s as lost", had[len(had)])
	}
}
