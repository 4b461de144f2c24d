package server

import (
	"cmp"
	"os"
	"time"

	"exchange/book"
	"exchange/internal/logon"
	"exchange/internal/replicaapi"
	"exchange/internal/server/peers"
)

// statusTimeout is how long freshStatus waits for the loop. After that it returns the previous
// status, so that a stalled replica still answers.
const statusTimeout = 50 * time.Millisecond

// freshStatus asks the replica's loop to publish its status now, and returns that status. The
// result then includes every order that this replica acknowledged before the call. If the loop does
// not publish within statusTimeout, freshStatus returns the previous status.
func (r *Replica) freshStatus() *replicaapi.Status {
	old := r.status.Load()
	r.statusWanted.Store(true)
	r.loop.Wake()
	for end := time.Now().Add(statusTimeout); r.status.Load() == old && time.Now().Before(end); {
		time.Sleep(releasePollEvery)
	}
	return r.status.Load()
}

// statusLasts is how long the loop keeps a status that nobody has asked for, and whose outline is
// still right, in ns. Only its counters and times are then out of date.
const statusLasts = int64(100 * time.Millisecond)

// outline has those facts of the status on which other goroutines act, and so must learn soon.
type outline struct {
	role, reason, feedSession           string
	leader                              int
	current, voter, majority, haveState bool
	serving, halted, begun, feedBegun   bool
	phase                               byte
	version                             uint64
	revision                            uint64
	history                             time.Time
}

func (r *Replica) outline() outline {
	m, on := r.market, r.loop.Status()
	return outline{
		role: on.Role, reason: on.Reason, feedSession: r.outbox.FeedSession(), leader: on.Leader,
		current: on.Current, voter: on.Voter, majority: on.Majority, haveState: on.State,
		serving: r.entry.Serving(), halted: m.Halted(), begun: m.Index() > 0, feedBegun: r.outbox.Feed.Next() > 1,
		phase: byte(m.Phase()), version: uint64(m.ClusterVersion()), revision: m.ReferenceRevision(), history: r.history,
	}
}

// tendStatus publishes a new status if somebody has asked for one, if its outline has changed, or
// after statusLasts. It also passes the market's progress to the parts that must not wait so long.
func (r *Replica) tendStatus(now int64) {
	m, on := r.market, r.loop.Progress()
	r.standby.Note(on.Applied.Index, now)
	r.file.PublishRevision(m)
	if on.HaveState && r.feedIsOfToday() {
		r.feed.Admit(r.outbox.Feed)
	}
	if m.Phase() == book.EndOfMessages && r.outbox.Feed.Next() == m.NextFeedSeq() {
		r.feed.EndSession(r.outbox.Feed)
	}
	outline := r.outline()
	if r.statusWanted.Load() || outline != r.statusOutline || now-r.statusPublishedAt.Load() >= statusLasts {
		r.statusOutline = outline
		r.publishStatus(now)
	}
}

// publishStatus builds the replica's status, and publishes it for other goroutines. Only the loop
// calls it.
func (r *Replica) publishStatus(now int64) {
	wanted := r.statusWanted.Swap(false)
	r.phases.update(r.market, now, wanted)
	r.customers.update(r.market, r.cfg, now, wanted)
	r.limits.update(r.market, now, &r.log)
	n, on, kept := r.loop.Node().Status(), r.loop.Progress(), r.loop.Status()
	incarnation, _ := r.loop.Incarnation()
	m := r.market
	bounds, _ := m.Bounds()
	s := &replicaapi.Status{
		Schema: "exchange.replica/v1", Cluster: r.cfg.Cluster, ID: r.cfg.ID, PID: os.Getpid(), Provider: r.cfg.Provider,
		Durability: r.cfg.Durability, Fencing: r.loop.Fencing(),
		Role: n.Role.String(), Leader: int(n.Leader), Voter: n.Voter, NonVoter: kept.NonVoter, Serving: r.entry.Serving(),
		Serve: cmp.Or(r.cfg.Gateway.Serve, logon.ServeAll), ServeWhy: r.whyNotServing(),
		Incarnation: incarnation, Epoch: n.Epoch, Reason: n.Problem, Majority: n.Majority,
		LeaderChanges: map[string]uint64{
			"first": n.Changes.First, "died": n.Changes.Died, "silent": n.Changes.Silent,
			"handed_over": n.Changes.HandedOver, "gave_up": n.Changes.GaveUp,
		},
		SilenceAllowed: int64(n.Patience), SuspectAfter: int64(n.SuspectAfter), FalseAlarms: n.FalseAlarms,
		SpuriousFailovers: r.spurious.inLastHour(r.host.monotonic()),
		CommitIndex:       n.FUO.Index, AppliedIndex: on.Applied.Index, LagEntries: n.FUO.Index - on.Applied.Index,
		LogUsed: n.End - on.Applied.Offset, Chain: on.Applied.Chain,
		StoredIndex: kept.Stored, ReleasedIndex: kept.Released, Held: kept.Held, Disks: kept.Disks, Turns: kept.Turns,
		InForce: kept.InForce, LoweredFrom: kept.LoweredFrom,
		HeldFor: kept.HeldFor, DiskHung: kept.DiskHung,
		JournalDamage: kept.JournalDamage, JournalRepaired: kept.JournalRepaired,
		ClusterVersion: m.ClusterVersion(), Commands: m.Index(), StateHash: replicaapi.HashText(m.StreamHash()), Orders: m.Orders(),
		Trades: m.Trades(), Volume: m.Volume(), Resting: m.Resting(), Halted: m.Halted(),
		OrdersLimit: bounds.Orders, ClientIDsLimit: bounds.ClientIDs, ClientIDsOnDisk: r.ids.queue.OnDisk(),
		ClientIDs: m.ClientIDs(), Sessions: r.customers.sessions, Connected: r.customers.connected,
		Unbacked: r.customers.unbacked, Uncovered: r.customers.uncovered,
		FeedNumber: r.outbox.Feed.Next() - 1, FeedSession: r.feedSession(), Time: m.Time(),
		LeaderSince: on.Since, FirstDecision: on.First, DecidedAt: on.AppliedAt, InboxWaiting: r.entry.Waiting(),
		ContinuedAt: r.continuedAt(), Schedule: r.leader.ScheduleStatus(), Phases: r.phases.PhasesStatus,
		Busy: busyStatus(m), Limits: r.limits.uses, Clock: replicaapi.ClockStatus{Closed: r.lead.inDoubt},
	}
	for _, member := range r.cfg.Current() {
		if !member.Votes() {
			s.NonVoters = append(s.NonVoters, member.ID)
		}
	}
	if kept.Current {
		s.Standby = r.standby.Sites(r.cfg.Current(), r.cfg.ID, kept.Disks)
	}
	s.Busy.Deferred, s.Backlogs = r.deferredFirms(), r.backlogs(now)
	if old := r.status.Load(); old != nil {
		addBusyTimes(s.Busy.Longest, old.Busy.Longest, time.Duration(now-r.statusPublishedAt.Load()))
	}
	s.Card, s.CardProblems = r.loop.Card()
	s.Reference = r.file.Status()
	s.Reference.Revision = m.ReferenceRevision()
	for _, id := range n.Confirmed {
		s.Confirmed = append(s.Confirmed, int(id))
	}
	for _, p := range n.Peers {
		if !p.Alive {
			s.Unreachable = append(s.Unreachable, int(p.ID))
		}
	}
	if h, err := r.outbox.Feed.HashAt(s.FeedNumber); err == nil {
		s.FeedHash = replicaapi.HashText(h)
	}
	s.DisksFull = r.disksFull
	r.entry.SetLeader(s.Leader)
	r.logHungDisk(s)
	s.Closed = m.Phase() != book.StartOfMarketHours
	s.Events = r.latest.Note(s, peers.HostTime(r.cfg))
	r.status.Store(s)
	r.statusPublishedAt.Store(now)
}

// currentStatus returns a fresh status, or nil while the replica waits to join its cluster. A
// status from before that wait describes a state that has ended.
func (r *Replica) currentStatus() *replicaapi.Status {
	if r.loop.Waits() != "" || r.status.Load() == nil {
		return nil
	}
	return r.freshStatus()
}

// completeStatus fills in the fields that the loop does not publish. s must be a copy of the
// published status.
func (r *Replica) completeStatus(s *replicaapi.Status) {
	s.Feed = r.feed.Status()
	s.StateEqualAt, s.StateDiffer, _ = r.peers.States()
	s.SettingsDiffer = r.peers.SettingsDiffer()
	s.Bridges = r.peers.Bridges.Status()
	s.Members = r.members.status.Load()
	s.Certificates = r.renewal.status()
	s.ClusterID = r.loop.ClusterID()
	s.Foreign = r.loop.Status().Foreign
	s.Records = r.records.status()
	s.Archive = r.archiveStatus()
	if r.cfg.Durability != "none" {
		space := r.journalSpace()
		s.DiskFree, s.DiskSize = space.free, space.size
	}
	inDoubt := s.Clock.Closed
	s.Clock = r.peers.ClockStatus(s.Time)
	s.Clock.Closed = s.Clock.Closed || inDoubt
	s.MonoNow = monotonic()
	s.Wall = peers.HostTime(r.cfg).UnixNano()
	s.Build = replicaapi.ThisBuild()
}
