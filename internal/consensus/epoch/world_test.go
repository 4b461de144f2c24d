package epoch

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"slices"

	"exchange/consensus"
)

// The simulation runs whole clusters with their memory, journals and clients, in steps of one tick.
// Replicas are killed, and lose their power, their directories and their connections.

// world is a cluster and its environment.
type world struct {
	random   *rand.Rand
	policy   Policy
	ids      []int
	hosts    map[int]*host
	lives    map[uint64]*life // the log in memory, by epoch number
	begun    map[uint64]Epoch
	history  uint64 // when the latest epoch's history began (Origin.History); a forced recovery raises it
	flying   []flight
	tick     int
	number   int     // the number of the last entry created
	released []entry // the acknowledged entries, except those whose loss an operator accepted
	quiet    bool    // set when no more faults are injected
	idle     int     // ticks since an epoch last had a majority, or the operator last acted
	operated int
	named    bool // set from when the operator picks a member to continue from until the next epoch begins
	err      error
}

// host is one simulated member of the cluster. It has a disk, and a process unless that has been
// killed.
type host struct {
	id      int
	record  Record
	journal []entry
	synced  int
	broken  bool // set after a power cut until the next start; the journal may have lost its end

	member   *Member // nil while the process is dead
	runs     uint64  // the epoch in which it runs consensus; 0 if none
	voter    bool    // set if it counts towards the majority in that epoch
	state    bool    // set if it has the application's state; a host that joins a running epoch must fetch it
	admitted int     // how many entries were committed when it became a voter; 0 if it started the epoch as a voter
	isolated bool
	until    int // the tick at which the process restarts, or the network heals
}

// life is the log in memory of one epoch.
type life struct{ decided []entry }

type entry struct {
	number int
	after  consensus.Position
}

type flight struct {
	at int
	Message
}

func positionOf(entries []entry) (p consensus.Position) {
	if len(entries) == 0 {
		return p
	}
	return entries[len(entries)-1].after
}

func (w *world) decide(l *life) {
	w.number++
	at := positionOf(l.decided)
	after := consensus.Position{
		Index: at.Index + 1, Offset: at.Offset + 64, Chain: crc32.Update(at.Chain, crc32.IEEETable, binary.LittleEndian.AppendUint32(nil, uint32(w.number))),
	}
	l.decided = append(l.decided, entry{w.number, after})
}

// has reports whether the given log begins with all acknowledged entries.
func (w *world) has(entries []entry) bool {
	n := len(w.released)
	return n == 0 || len(entries) >= n && entries[n-1] == w.released[n-1]
}

func newWorld(seed uint64, policy Policy, members int) *world {
	w := &world{
		random: rand.New(rand.NewPCG(seed, 1)), policy: policy, hosts: map[int]*host{}, lives: map[uint64]*life{}, begun: map[uint64]Epoch{},
	}
	for id := 1; id <= members; id++ {
		w.ids = append(w.ids, id)
		w.hosts[id] = &host{id: id}
	}
	for _, id := range w.ids {
		w.boot(w.hosts[id])
	}
	return w
}

// all returns the hosts in the order of their ids, so that a seed always gives the same run.
func (w *world) all() (hosts []*host) {
	for _, id := range w.ids {
		hosts = append(hosts, w.hosts[id])
	}
	return hosts
}

// shuffled returns the hosts in random order.
func (w *world) shuffled() []*host {
	hosts := w.all()
	w.random.Shuffle(len(hosts), func(i, j int) { hosts[i], hosts[j] = hosts[j], hosts[i] })
	return hosts
}

func (w *world) chance(percent float64) bool { return w.random.Float64()*100 < percent }

func (w *world) failf(format string, a ...any) {
	if w.err == nil {
		w.err = fmt.Errorf("tick %d: %w", w.tick, fmt.Errorf(format, a...))
	}
}

func (w *world) boot(h *host) {
	if h.broken {
		h.record.Broken, h.broken = true, false
	}
	h.synced = len(h.journal)
	h.member = New(Config{ID: h.id, Members: w.ids, Policy: w.policy, Directory: uint64(w.tick)}, h.record, positionOf(h.journal))
	h.member.Now(uint64(w.tick) + 1)
	h.runs, h.voter, h.state = 0, false, false
}

// act does the work that a host must do after each call of its Member, such as storing the Member's
// persistent state and sending its messages.
func (w *world) act(h *host) {
	if record, changed := h.member.Save(); changed {
		h.record = record
		if w.chance(0.05) && !w.quiet {
			w.kill(h, false) // crash after the state is stored, but before anything is sent
			return
		}
	}
	b := h.member.Record().Begun
	if known, seen := w.begun[b.Number]; seen && known != b {
		w.failf("epoch %d begins as %+v and %+v", b.Number, known, b)
	}
	w.begun[b.Number] = b
	promised := false
	for _, m := range h.member.Messages() {
		promised = promised || m.Kind == Promise || m.Kind == Accepted
		if !w.chance(5) {
			w.flying = append(w.flying, flight{w.tick + 1 + w.random.IntN(4), m})
		}
		if w.chance(2) {
			w.flying = append(w.flying, flight{w.tick + 1 + w.random.IntN(40), m})
		}
	}
	if promised && w.chance(5) && !w.quiet {
		w.kill(h, false)
		h.until = w.tick + w.random.IntN(10)
		return
	}
	if base, wants := h.member.Wants(); wants && w.chance(30) {
		w.provide(h, base)
	}
	if s := h.member.Start(); s != nil {
		w.enter(h, *s)
	}
	if h.member.Leave() {
		h.runs, h.voter, h.synced = 0, false, len(h.journal)
		h.member.Left(positionOf(h.journal))
	}
}

// provide simulates a host's catch-up before a new epoch: it makes the host's journal reach base,
// the position at which that epoch begins. It does nothing unless some live process has the entries
// up to base.
func (w *world) provide(h *host, base consensus.Position) {
	for _, other := range w.shuffled() {
		if n := int(base.Index); other.member != nil && len(other.journal) >= n && positionOf(other.journal[:n]) == base {
			if h.member.Record().Ends == nil && len(h.journal) >= n && positionOf(h.journal[:n]) == base {
				h.member.Has(base)
			} else {
				h.journal = slices.Clip(other.journal[:n])
				h.synced = n
				h.member.Stored(base)
			}
			if record, changed := h.member.Save(); changed {
				h.record = record
			}
			return
		}
	}
}

func (w *world) enter(h *host, s Start) {
	l := w.lives[s.Epoch.Number]
	if s.Voter {
		if positionOf(h.journal) != s.Epoch.Base {
			w.failf("replica %d votes in epoch %d without the state at its base", h.id, s.Epoch.Number)
			return
		}
		if l == nil {
			l = &life{decided: slices.Clip(h.journal)}
			w.lives[s.Epoch.Number] = l
			for w.named && !w.has(l.decided) && s.Epoch.History > w.history {
				w.released = w.released[:len(w.released)-1] // the operator accepted this loss
			}
			w.history = s.Epoch.History
			w.named = false
			if !w.has(l.decided) {
				w.failf("epoch %d begins after %d entries without the last of the %d acknowledged ones", s.Epoch.Number, len(l.decided), len(w.released))
				return
			}
		}
	} else if l == nil {
		w.failf("replica %d joins epoch %d as a learner, and nobody votes there", h.id, s.Epoch.Number)
		return
	}
	h.runs, h.voter, h.state, h.admitted = s.Epoch.Number, s.Voter, s.Voter, 0
	h.member.Runs()
}

// majority reports whether a majority of the members run as voters in the epoch, and are not
// isolated.
func (w *world) majority(epoch uint64) bool {
	n := 0
	for _, h := range w.all() {
		if h.member != nil && h.runs == epoch && h.voter && !h.isolated {
			n++
		}
	}
	return n > len(w.ids)/2
}

// work simulates one tick of the replicas that run in an epoch.
func (w *world) work() {
	for _, id := range w.ids {
		h := w.hosts[id]
		if h.member == nil || h.runs == 0 {
			continue
		}
		l, majority := w.lives[h.runs], w.majority(h.runs) && !h.isolated
		if w.chance(30) {
			h.member.Lives(majority)
		}
		if !h.state {
			if majority && w.chance(20) {
				w.takeState(h, l)
			}
			continue
		}
		if !h.voter && majority && w.chance(20) && len(h.journal)+10 > len(l.decided) {
			h.voter, h.admitted = true, len(l.decided)
		}
		if n := w.random.IntN(4); w.chance(50) && !h.isolated {
			h.journal = append(h.journal, l.decided[len(h.journal):min(len(h.journal)+n, len(l.decided))]...)
		}
		if w.chance(30) {
			h.synced = h.synced + w.random.IntN(len(h.journal)-h.synced+1)
		}
		h.member.Stored(positionOf(h.journal[:h.synced]))
		if h.voter && h.synced >= h.admitted {
			h.member.Joined()
		}
	}
	w.idle++
	for _, epoch := range slices.Sorted(maps.Keys(w.lives)) {
		if w.majority(epoch) {
			w.lead(epoch, w.lives[epoch])
			w.idle = 0
		}
	}
	if w.idle > 500 && !w.possible() {
		w.operate()
	}
}

// operate simulates the operator when the cluster cannot continue by itself. Once all members are
// up and reachable, the operator forces the cluster to continue from one member's journal. It picks
// the journal of the latest epoch, and among several such journals the longest.
func (w *world) operate() {
	var best *host
	for _, id := range w.ids {
		h := w.hosts[id]
		if h.member == nil || h.isolated {
			return
		}
		if best == nil || h.record.Log > best.record.Log || h.record.Log == best.record.Log && len(h.journal) > len(best.journal) {
			best = h
		}
	}
	if best.member.Start() == nil && !best.member.Ordered() {
		best.member.Continue()
		w.named, w.idle = true, 0
		w.operated++
	}
}

// takeState tries to copy the application's state to host h, which has joined a running epoch
// without it. The copy comes from another member of that epoch.
func (w *world) takeState(h *host, l *life) {
	for _, other := range w.shuffled() {
		if other.member == nil || other.runs != h.runs || !other.state {
			continue
		}
		n := len(h.journal)
		if n > len(l.decided) || n > 0 && h.journal[n-1] != l.decided[n-1] || w.chance(20) {
			h.member.Lacks()
			if record, changed := h.member.Save(); changed {
				h.record = record
			}
			if w.chance(50) {
				return
			}
			n = 0
		}
		if counts := h.record.Log == h.runs; len(other.journal) >= n && (!counts || len(other.journal) >= len(h.journal)) {
			if counts && len(other.journal) < min(h.synced, len(w.released)) {
				w.failf("the journal of replica %d counts, and loses acknowledged entries", h.id)
			}
			h.journal = slices.Clip(other.journal)
			h.synced, h.state = len(h.journal), true
			return
		}
	}
}

// lead commits new entries, and acknowledges them as the policy allows.
func (w *world) lead(epoch uint64, l *life) {
	for range w.random.IntN(3) {
		w.decide(l)
	}
	var leader *host
	stored := []int{}
	for _, id := range w.ids {
		h := w.hosts[id]
		if h.member == nil || h.runs != epoch || h.isolated {
			continue
		}
		if h.voter && leader == nil {
			leader = h
		}
		if h.record.Log == epoch {
			stored = append(stored, h.synced)
		}
	}
	leader.journal = append(leader.journal, l.decided[len(leader.journal):]...)
	slices.Sort(stored)
	slices.Reverse(stored)
	until := len(leader.journal)
	switch {
	case w.policy == OneDisk && len(stored) == 0, w.policy == Disk && len(stored) <= len(w.ids)/2:
		return
	case w.policy == OneDisk:
		until = stored[0]
	case w.policy == Disk:
		until = stored[len(w.ids)/2]
	}
	until = min(until, len(leader.journal))
	if until > len(w.released) {
		if !w.has(l.decided) {
			w.failf("epoch %d has lost the last of the %d acknowledged entries", epoch, len(w.released))
			return
		}
		w.released = l.decided[:until:until]
	}
}

// kill ends a host's process. If power is true, the host also loses power, and may lose the entries
// that are not synced.
func (w *world) kill(h *host, power bool) {
	if power {
		h.journal = slices.Clip(h.journal[:h.synced+w.random.IntN(len(h.journal)-h.synced+1)])
		h.broken = true
	}
	h.member, h.runs, h.voter = nil, 0, false
	h.until = w.tick + w.random.IntN(200)
}

// faults injects random faults.
func (w *world) faults() {
	if w.quiet {
		return
	}
	power := w.policy > Memory
	if w.chance(0.3) {
		for _, h := range w.shuffled() { // kill all hosts at once
			if h.member != nil {
				w.kill(h, power && w.chance(80))
			}
		}
	}
	for _, id := range w.ids {
		h := w.hosts[id]
		switch {
		case h.member == nil:
		case w.chance(0.3):
			w.kill(h, power && w.chance(50))
		case w.chance(0.2):
			h.isolated, h.until = true, w.tick+w.random.IntN(200)
		case w.chance(0.1) && w.othersCount(h):
			w.kill(h, true)
			h.record, h.journal, h.synced, h.broken = Record{}, nil, 0, false
		}
	}
}

// othersCount reports whether the cluster can currently survive the loss of this member's journal
// directory.
func (w *world) othersCount(h *host) bool {
	lost := 1
	for _, other := range w.all() {
		if other != h && other.record.Log == 0 {
			lost++
		}
	}
	newest := uint64(0)
	for epoch := range w.lives {
		newest = max(newest, epoch)
	}
	if w.policy < Disk && !w.majority(newest) {
		return false
	}
	return newest > 0 && lost <= (len(w.ids)-1)/2
}

func (w *world) step() {
	w.tick++
	w.faults()
	var now []flight
	w.flying = slices.DeleteFunc(w.flying, func(f flight) bool {
		if f.at <= w.tick {
			now = append(now, f)
		}
		return f.at <= w.tick
	})
	for _, f := range now {
		if to := w.hosts[f.To]; to.member != nil && !to.isolated && !w.hosts[f.From].isolated {
			to.member.Step(f.Message)
			w.act(to)
		}
	}
	for _, id := range w.ids {
		h := w.hosts[id]
		if (h.member == nil || h.isolated) && (w.tick >= h.until || w.quiet) {
			h.isolated = false
			if h.member == nil {
				w.boot(h)
			}
		}
		if h.member != nil {
			h.member.Tick()
			w.act(h)
		}
	}
	w.work()
	for _, id := range w.ids {
		if h := w.hosts[id]; h.member != nil {
			if record, changed := h.member.Save(); changed {
				h.record = record
			}
		}
	}
}

// possible reports whether the durability policy allows the members to continue without an
// operator.
func (w *world) possible() bool {
	counting, unbroken := 0, 0
	for _, h := range w.all() {
		if r := h.record; r.Log > 0 && !r.Stale || r.Accepted > 0 {
			counting++
			if !r.Broken {
				unbroken++
			}
		}
	}
	return w.policy == Disk || w.policy == OneDisk && counting == len(w.ids) || unbroken == len(w.ids)
}

// run simulates a cluster, first with faults and then without them.
func run(seed uint64, policy Policy, members int) *world {
	w := newWorld(seed, policy, members)
	for w.tick < 3000 && w.err == nil {
		w.step()
	}
	w.quiet = true
	for w.tick < 4500 && w.err == nil {
		w.step()
	}
	before := len(w.released)
	for w.tick < 4600 && w.err == nil {
		w.step()
	}
	if w.err == nil && len(w.released) <= before {
		w.failf("nothing is acknowledged any more after %d entries in %d epochs, although nothing fails any more\n%s", before, len(w.lives), w.describe())
	}
	return w
}

func (w *world) describe() (all string) {
	for _, id := range w.ids {
		h := w.hosts[id]
		all += fmt.Sprintf("replica %d: runs in %d, voter %t, state %t, %d entries, %+v\n", id, h.runs, h.voter, h.state, len(h.journal), h.record)
	}
	return all
}
