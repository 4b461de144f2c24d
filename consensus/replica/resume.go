package replica

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/consensus/replica/epoch"
)

// How a replica with a journal starts, and continues after a majority has lost its memory:
//
//  1. openStorage opens the journal and reads what this replica has promised (epoch_file.go).
//  2. load brings the application to the end of the journal: the newest snapshot, and then the
//     entries behind it (resume_state.go).
//  3. agree asks the other members. A living cluster is joined as a learner, and what is missing is
//     fetched. Otherwise the members agree on the next epoch and its base (package epoch).
//  4. enter makes the state that of the base, and Run begins a new loop with a new node.
//  5. A running replica without a majority leaves its epoch when the others are about to agree on
//     the next one, and continues at 3 with its state in memory.
//
// Without a journal none of this exists, and r.storage is nil.

// answerTime is how long the other members have to answer before this one says that it waits.
const answerTime = time.Second

// errAstray: the application has gone on in a way that the cluster has not.
var errAstray = errors.New("this replica has executed entries that the cluster has continued without; start it again, and it loads its state from disk")

// storage is the journal of a replica, and the replica's part in the agreement on epochs.
type storage struct {
	r       *Replica
	dir     string
	journal *journal.Journal
	version func() uint32 // of the application's behaviour

	mu     sync.Mutex // what follows
	member *epoch.Member
	file   epochFile

	event  chan struct{} // the member may want something of Run
	queues map[int]chan epoch.Message
	// counts: what is synced counts for the cluster, since the journal belongs to the epoch.
	counts atomic.Bool
	runs   atomic.Uint64 // the epoch that the replica runs in
	// gap: the application has a state that does not follow from the journal. The journal begins
	// anew with the next snapshot, and until then takes no entries (snapshot_begin.go).
	gap      atomic.Bool
	due      atomic.Bool   // a snapshot is needed now
	admitted atomic.Uint64 // as many entries were decided when the replica became a voter

	// Of the goroutine that appends: the loop, or the one that fetches a state.
	at consensus.Position // behind the last record appended

	closing    sync.Once
	ended      chan struct{}
	background sync.WaitGroup
}

// openStorage opens the journal, if there is to be one.
func (r *Replica) openStorage() (err error) {
	if r.cfg.Journal == "" {
		return nil
	}
	s := &storage{
		r: r, dir: r.cfg.Journal, event: make(chan struct{}, 1), queues: map[int]chan epoch.Message{}, ended: make(chan struct{}),
		version: func() uint32 { return 0 },
	}
	if v, ok := r.app.(interface{ BehaviourVersion() uint32 }); ok {
		s.version = v.BehaviourVersion
	}
	if err := s.open(); err != nil {
		return fmt.Errorf("journal %s: %w", s.dir, advised(err))
	}
	if why := s.journal.Volatile(); why != "" && r.cfg.Volatile != nil {
		r.cfg.Volatile(why)
	}
	r.storage, r.gate.journal = s, s
	for _, m := range r.cfg.Members {
		if m.ID != r.cfg.ID {
			s.queues[m.ID] = make(chan epoch.Message, queuedMessages)
		}
	}
	for _, m := range r.cfg.Members {
		if m.ID != r.cfg.ID {
			s.background.Add(1)
			go s.send(m)
		}
	}
	s.background.Add(3)
	go s.verify()
	go s.tick()
	go s.snapshots()
	return nil
}

// own reads and stores whose directory this is, which no other replica does meanwhile.
func (s *storage) own() error {
	cfg, disk := &s.r.cfg, s.r.cfg.Disk()
	unlock, err := disk.Lock(s.dir)
	if err != nil {
		return err
	}
	defer unlock() // Open locks it again, and whoever comes in between finds an owner
	if s.file, err = readEpochFile(s.dir); err != nil {
		return err
	}
	if f := &s.file; f.Cluster == "" {
		f.Cluster, f.ID = cfg.Cluster, cfg.ID
	} else if f.Cluster != cfg.Cluster || f.ID != cfg.ID {
		return fmt.Errorf("it belongs to replica %d of cluster %q; choose another directory", f.ID, f.Cluster)
	}
	if err := cfg.hasAll(&s.file.Record); err != nil {
		return err
	}
	// Open begins a new use of the journal, after which nobody can tell any more how the last one
	// ended. So a missing end is stored before.
	if view, err := journal.Inspect(s.dir, journal.Options{Disk: cfg.JournalDisk}); errors.Is(err, journal.ErrUnfinished) {
		return err
	} else if err == nil && !view.Unbroken() {
		s.file.Record.Broken = true
	}
	return s.file.write(s.dir)
}

// hasAll refuses a configuration without members that the cluster has had. A majority of those that
// are left may lack what a majority of all has: it would continue without it.
func (c *Config) hasAll(r *epoch.Record) error {
	var gone []string
	for _, id := range slices.Sorted(maps.Keys(r.Others)) {
		if _, is := c.member(id); !is {
			gone = append(gone, strconv.Itoa(id))
		}
	}
	if len(gone) == 0 || r.Begun.Number == 0 {
		return nil
	}
	return fmt.Errorf("the cluster also has replica %s, which the configuration leaves out, and others may lack orders that it has. "+
		"Start with all members; to continue with fewer, take a backup there (exchange backup), and restore it on each replica of the new cluster (exchange restore)",
		strings.Join(gone, " and "))
}

func (s *storage) open() (err error) {
	cfg := &s.r.cfg
	if err = os.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}
	if err = s.own(); err != nil {
		return err
	}
	record := &s.file.Record
	verifying := &pacer{rest: s.rest, ratio: verifyRest}
	if s.journal, err = s.openJournal(journal.Options{
		Disk: cfg.Disk(), Notify: s.r.park.Wake, Every: cfg.syncEvery(), Pause: func() { verifying.pause() },
	}); err != nil {
		return err
	}
	record.Broken = record.Broken || !s.journal.Unbroken()
	if err = s.findBeginning(); err == nil {
		err = s.file.write(s.dir)
	}
	if err != nil {
		return errors.Join(err, s.journal.Close())
	}
	s.at = s.journal.Last()
	on := epoch.Config{ID: cfg.ID, Found: cfg.Found, Policy: policies[cfg.Durability], Directory: uint64(max(time.Now().Unix(), 1))}
	on.Ran = s.r.start.used && record.Begun.Number == 0 && s.at.Index == 0
	for _, m := range cfg.Members {
		on.Members = append(on.Members, m.ID)
	}
	s.member = epoch.New(on, *record, s.at)
	return nil
}

var policies = map[string]epoch.Policy{DurabilityMemory: epoch.Memory, DurabilityOneDisk: epoch.OneDisk, DurabilityDisk: epoch.Disk}

// findBeginning lets the journal begin at a received state, if the process died between the two
// steps of that.
func (s *storage) findBeginning() error {
	if all := s.journal.Snapshots(); len(all) > 0 && all[0].At.Index > s.journal.Last().Index {
		return s.journal.Begin(all[0].At)
	}
	return nil
}

// Append takes an entry before it is applied; false: there is no room at present.
func (s *storage) Append(r journal.Record) bool {
	if s.gap.Load() {
		return true
	}
	if !s.journal.Append(r) {
		return false
	}
	s.at = r.After
	return true
}

// Stored is the index up to which this replica could restore the state of the cluster. The loop
// calls it. A journal that does not lead to the state may be one of another history.
func (s *storage) Stored() uint64 {
	if !s.counts.Load() || !s.r.haveState || s.gap.Load() {
		return 0
	}
	return s.journal.Stored()
}

// Err says why the journal has stopped.
func (s *storage) Err() error { return s.journal.Err() }

// close ends the use of the journal. Everything appended is synced.
func (s *storage) close() (err error) {
	s.closing.Do(func() {
		close(s.ended)
		idle := make(chan struct{})
		go func() { s.background.Wait(); close(idle) }()
		for {
			select {
			case f := <-s.r.requests: // somebody waits for it, and the loop has ended
				f()
				continue
			case <-idle:
			}
			break
		}
		if s.journal.Err() == nil {
			s.step((*epoch.Member).Note)
		}
		err = s.journal.Close()
	})
	return err
}

// resume finds out how this replica takes part, and makes its state ready.
func (r *Replica) resume() error {
	s := r.storage
	if !r.intact {
		if err := r.load(math.MaxUint64); err != nil {
			return err
		}
	}
	start, err := s.agree()
	if err != nil {
		return err
	}
	if err := r.enter(start); err != nil {
		return err
	}
	joins := uint64(0)
	if !r.start.used {
		joins = startNumber()
	}
	if err := r.start.count(&r.cfg, joins, r.seenBefore()); err != nil {
		return err
	}
	r.start.used, r.start.learner = true, !start.Voter
	r.showStart()
	r.cfg.epoch, r.gate.epoch = start.Epoch.Number, start.Epoch.Number
	s.admitted.Store(0)
	s.runs.Store(start.Epoch.Number)
	s.with((*epoch.Member).Runs)
	s.counts.Store(s.record().Log == start.Epoch.Number)
	return nil
}

func (s *storage) record() epoch.Record {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.member.Record()
}

// agree waits until it is known how this replica takes part.
func (s *storage) agree() (epoch.Start, error) {
	r := s.r
	for began, said := time.Now(), (time.Time{}); ; {
		if r.stopping.Load() {
			return epoch.Start{}, ErrStopping
		}
		if err := s.journal.Err(); err != nil {
			return epoch.Start{}, err
		}
		s.mu.Lock()
		start, why, astray := s.member.Start(), s.member.Why(), s.member.Astray()
		base, wants := s.member.Wants()
		s.mu.Unlock()
		if astray {
			return epoch.Start{}, s.beganAnew("the other replicas have another cluster than")
		}
		if start != nil {
			r.waits.Store(nil)
			return *start, nil
		}
		if time.Since(began) < answerTime {
			why = ""
		}
		if wants {
			if err := s.provide(base); err != nil {
				why = fmt.Sprintf("the cluster continues behind entry %d: %v", base.Index, err)
			} else {
				s.with(func(m *epoch.Member) { m.Stored(s.journal.Last()) })
				continue
			}
		}
		r.waits.Store(&why)
		if why != "" && time.Since(said) >= sayEvery {
			if said = time.Now(); r.cfg.Waits != nil {
				r.cfg.Waits(why)
			}
		}
		select {
		case <-s.event:
		case f := <-r.requests:
			f()
		case <-time.After(tickEvery):
		}
	}
}

// enter makes the state ready for the epoch: a voter begins with the state at its base.
func (r *Replica) enter(start epoch.Start) error {
	s, base := r.storage, start.Epoch.Base
	if start.Voter {
		if err := r.advance(base); err != nil {
			return err
		}
		r.base = base
		return s.firstSnapshot(base)
	}
	r.base = consensus.Position{}
	if err := s.sameHistory(); err != nil {
		return err
	}
	if s.at.Index > base.Index && s.record().Log < start.Epoch.Number {
		// The cluster has continued without the last entries of this journal.
		if r.intact && r.applied.Index > base.Index {
			return errAstray
		}
		if err := s.journal.Truncate(base); err != nil {
			r.unload() // the journal has no common position: the whole state is fetched
			return nil
		}
		s.at = base
		if !r.intact {
			return r.load(base.Index)
		}
	}
	_, err := r.replayTo(s.at.Index) // it may have accepted a base while the others began
	return err
}

// leave ends this replica's part in an epoch. Its journal is complete after that.
func (r *Replica) leave() error {
	s := r.storage
	r.running.Store(false)
	if l := r.lead; l.active {
		r.lead, r.batch = lead{}, r.batch[:0]
		if l.current && !r.app.Follow("this replica leaves the epoch, because no majority runs") {
			return errAstray
		}
	}
	r.endLife()
	for r.fetching.Load() || r.frozen.Load() {
		select {
		case f := <-r.requests:
			f()
		case <-time.After(time.Millisecond):
		}
	}
	for r.haveState && s.journal.Err() == nil && !r.stopping.Load() {
		if r.apply(Now()) {
			continue
		}
		if !r.gate.full {
			break
		}
		time.Sleep(time.Millisecond) // for the disk
	}
	_ = r.provider.Close()
	r.provider = nil
	for s.journal.Stored() < s.at.Index && s.journal.Err() == nil && !s.gap.Load() {
		time.Sleep(time.Millisecond)
	}
	s.runs.Store(0)
	s.counts.Store(false)
	r.leaving.Store(false)
	r.status.Store(nil)
	s.with(func(m *epoch.Member) { m.Left(s.journal.Last()) })
	return s.journal.Err()
}
