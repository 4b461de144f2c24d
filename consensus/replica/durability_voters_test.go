//go:build long

package replica

import (
	"errors"
	"strings"
	"testing"
)

func TestThePolicyThatTheVotersAgreeOn(t *testing.T) {
	// The field voters lists each voter's durability policy, or "-" if the voter does not answer.
	// The prefix "~" marks a voter that follows the cluster's policy. The prefix "+" marks a voter
	// that joined the running cluster and has a policy of its own.
	for _, c := range []struct{ logged, voters, want string }{
		{"disk", "none", "none"},
		{"disk", "disk none", "disk"},
		{"disk", "disk disk none", "disk"},
		{"disk", "disk memory none", "memory"},
		{"disk", "memory memory -", "memory"},
		{"disk", "memory - -", "disk"},
		{"disk", "disk ~none ~none", "disk"},
		{"disk", "memory ~disk ~disk", "disk"},
		{"disk", "memory memory ~disk", "memory"},
		{"disk", "memory +none ~disk", "memory"},
		{"disk", "none none ~disk ~disk", "disk"},
		{"memory", "disk ~memory ~memory", "disk"},
		{"none", "disk ~none ~none", "none"},
		{"none", "disk ~disk ~none", "disk"},
		{"disk", "~none ~none ~none", "disk"},
		{"disk", "+memory ~disk ~disk", "disk"},
		{"disk", "+none ~disk ~disk", "disk"},
		{"disk", "+memory +memory ~disk", "memory"},
		{"memory", "disk memory", "memory"},
		{"memory", "disk one-disk none", "one-disk"},
		{"none", "disk none none", "none"},
		{"none", "disk disk -", "disk"},
	} {
		var voters []durabilityAnswer
		for word := range strings.FieldsSeq(c.voters) {
			configured, follows := strings.CutPrefix(strings.TrimPrefix(word, "-"), "~")
			configured, joined := strings.CutPrefix(configured, "+")
			voters = append(voters, durabilityAnswer{Configured: configured, Follows: follows, Joined: joined || follows})
		}
		if got := agreedPolicy(voters, policyNamed(c.logged)).String(); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

// A host that has joined the cluster adopts a stronger durability policy before that policy is in
// effect. So it gets a journal at its next start, and the cluster can then switch to that policy.
func TestAJoinedHostTakesAPolicyThatWaitsForItsJournal(t *testing.T) {
	joined := durabilityAnswer{Configured: DurabilityNone, Follows: true, Joined: true}
	if got := askedPolicy([]durabilityAnswer{{Configured: DurabilityDisk}, joined, joined}, policyNone); got != policyDisk {
		t.Errorf("it takes %v", got)
	}
}

func TestALoweredPolicyIsShownForADay(t *testing.T) {
	s := policyState{policy: policyDisk, logged: policyMemory} // the state at the beginning of an epoch
	pass := func(p policy, now int64) { s = s.after(p.firstByte(entryPayload), policyDisk, now) }
	pass(policyMemory, 1)
	if s.lowered(1) != 0 {
		t.Errorf("the beginning of an epoch counts as lowered: %+v", s)
	}
	pass(policyDisk, 2)
	pass(policyOneDisk, 3)
	pass(policyNone, 4)
	if s.lowered(4+loweredShownFor) != policyDisk || s.lowered(5+loweredShownFor) != 0 {
		t.Errorf("%+v", s)
	}
	pass(policyDisk, 5)
	if s.lowered(5) != 0 {
		t.Errorf("still lowered: %+v", s)
	}
}

// mixedTrio is a cluster of three replicas, each with its own durability policy. All begin with
// DurabilityDisk.
type mixedTrio struct {
	*trio
	policies [4]string
}

func newMixedTrio(t *testing.T) *mixedTrio {
	c := &mixedTrio{policies: [4]string{"", DurabilityDisk, DurabilityDisk, DurabilityDisk}}
	c.trio = newTrio(t, func(cfg *Config) {
		cfg.Durability = c.policies[cfg.ID]
		if cfg.Durability == DurabilityNone {
			cfg.Journal, cfg.LeftJournal = "", cfg.Journal
		}
	})
	c.start(1, 2, 3)
	c.execute(1)
	return c
}

func (c *mixedTrio) replica(id int) *Replica { return c.services[id].Replica() }

// restart gives a replica another durability policy, and waits until it votes again.
func (c *mixedTrio) restart(id int, durability string) {
	c.t.Helper()
	c.stop(id)
	c.policies[id] = durability
	c.start(id)
	r := c.replica(id)
	c.wait("it runs", r.Running)
	var own, theirs uint64
	r.Do(func() { own = r.cfg.epoch })
	other := c.replica(id%3 + 1)
	other.Do(func() { theirs = other.cfg.epoch })
	if max(own, 1) != max(theirs, 1) {
		c.t.Fatalf("replica %d is in another epoch: %d, not %d", id, own, theirs)
	}
	c.execute(1)
}

func (c *mixedTrio) handOver(to int) {
	c.t.Helper()
	c.wait("the handover", func() bool {
		r := c.replica(c.leader())
		r.Do(func() { r.HandOver(to) })
		return c.leader() == to
	})
}

func (c *mixedTrio) awaitPolicy(inForce, loweredFrom string) {
	c.t.Helper()
	for id := 1; id <= 3; id++ {
		c.wait(inForce+" is in force, lowered from "+loweredFrom, func() bool {
			s := c.replica(id).Status()
			return s.InForce == inForce && s.LoweredFrom == loweredFrom
		})
	}
}

func TestOneVoterDoesNotLowerThePolicy(t *testing.T) {
	for _, weaker := range []string{DurabilityMemory, DurabilityNone} {
		c := newMixedTrio(t)
		c.restart(3, weaker)
		c.handOver(3)
		for r, n := c.replica(3), 0; n < 20; n++ {
			c.execute(1)
			var inForce policy
			var released, durable uint64
			r.Do(func() { inForce, released, durable = r.gate.policy, r.gate.released, r.node.Durable() })
			if inForce != policyDisk {
				t.Fatalf("a leader with %s has brought %v into force, want disk", weaker, inForce)
			}
			if released > durable {
				t.Fatalf("a leader with %s releases entry %d before the disks, which have %d", weaker, released, durable)
			}
		}
		if got, known := c.replica(3).ClusterDurability(); got != DurabilityDisk || !known {
			t.Errorf("a host that joins through a voter with %s gets %s", weaker, got)
		}
	}
}

// The leader is configured for a weaker durability policy. It lowers the cluster's policy as soon
// as one more of the three voters has that configuration. The leader need not restart or hand over
// for that.
func TestMostVotersLowerThePolicy(t *testing.T) {
	c := newMixedTrio(t)
	c.restart(3, DurabilityMemory)
	c.handOver(3)
	c.restart(2, DurabilityMemory)
	c.awaitPolicy(DurabilityMemory, DurabilityDisk)
	c.restart(1, DurabilityMemory)
	c.awaitPolicy(DurabilityMemory, DurabilityDisk)
	c.equal()
}

func TestThePolicyGoesToNoneAndBack(t *testing.T) {
	c := newMixedTrio(t)
	for id := 1; id <= 3; id++ {
		c.stop(id)
	}
	c.start(1, 2, 3) // this begins the second epoch
	c.execute(1)
	for id := 1; id <= 3; id++ {
		c.restart(id, DurabilityNone)
	}
	c.awaitPolicy(DurabilityNone, DurabilityDisk)
	for id := 1; id <= 3; id++ {
		c.restart(id, DurabilityDisk)
	}
	c.awaitPolicy(DurabilityDisk, "")
	c.equal()
}

// A replica without a journal starts first, so it cannot know the cluster's epoch yet. It must
// still follow the other replicas into the epoch that they begin when they start.
func TestAReplicaWithoutAJournalFollowsIntoALaterEpoch(t *testing.T) {
	c := newMixedTrio(t)
	c.restart(3, DurabilityNone)
	for id := 1; id <= 3; id++ {
		c.stop(id)
	}
	c.start(3)
	c.wait("it runs", c.replica(3).Running)
	c.start(1, 2)
	c.execute(1)
	c.equal()
	c.awaitPolicy(DurabilityDisk, "")
}

func TestFoundBeginsAnewWithoutJournals(t *testing.T) {
	c := newTrio(t, func(cfg *Config) { cfg.Journal, cfg.Durability, cfg.Found = "", DurabilityNone, true })
	c.start(1, 2, 3)
	c.execute(1)
	c.stop(3)
	c.start(3) // it joins the running cluster
	c.execute(1)
	if _, learner := c.services[3].Replica().Incarnation(); !learner {
		t.Fatal("replica 3 has voted without its memory")
	}
	for id := 1; id <= 3; id++ {
		c.stop(id)
	}
	c.start(1, 2)
	first := c.services[1].Replica()
	c.wait("it waits or runs", func() bool { return first.Waits() != "" || first.Running() })
	if first.Running() {
		t.Fatalf("replica 1 is a learner, or does not wait for replica 3: %+v", first.Status())
	}
	c.start(3)
	c.execute(1)
	c.equal()
}

func TestAMemberWithoutAJournalIsToldWhyItGetsNoVote(t *testing.T) {
	g := newGrowing(t, "tcp", DurabilityDisk)
	usual := g.change
	g.change = func(cfg *Config) {
		usual(cfg)
		if cfg.ID == 4 {
			cfg.Durability, cfg.Journal = DurabilityNone, ""
		}
	}
	g.start(1, 2, 3)
	g.execute(1)
	m := g.elsewhere(4)
	m.NonVoter = true
	g.must(AddMember, m)
	g.start(4)
	g.equal()
	checked := g.services[g.leader()].Replica().CheckChange(Change{PromoteMember, m})
	for _, err := range []error{checked, g.try(PromoteMember, m)} {
		if !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "no journal, so it cannot become a voter while durability disk") {
			t.Error(err)
		}
	}
}
