package replica

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/consensus/replica/epoch"
	"exchange/rdmaio"
)

// storage is the journal of a replica, and the replica's part in the agreement on epochs.
type storage struct {
	r       *Replica
	dir     string
	options journal.Options
	unlock  func() error
	version func() uint32 // of the application's behaviour

	// view is the journal until it is opened; nil: the directory has none, or it cannot be read
	// without a repair. unread says why then.
	view   *journal.View
	unread error
	// opened: journal and member exist. agrees: the member answers the others.
	opened, agrees atomic.Bool
	journal        *journal.Journal

	mu     sync.Mutex // what follows
	member *epoch.Member
	file   epochFile

	event  chan struct{} // the member may want something of Run
	queues map[int]chan epoch.Message
	// counts: what is synced counts for the cluster, since the journal belongs to the epoch.
	counts atomic.Bool
	runs   atomic.Uint64 // the epoch that the replica runs in
	// founder: this process has promised to take part in a cluster's first epoch.
	founder atomic.Bool
	// gap: the application has a state that does not follow from the journal. The journal begins
	// anew with the next snapshot, and until then takes no entries (snapshot_begin.go).
	gap    atomic.Bool
	due    atomic.Bool // a snapshot is needed now
	saving atomic.Bool // a snapshot is being saved
	// uncopied: the state behind a gap is not copied yet, so clients would soon have to wait.
	uncopied atomic.Bool
	// A state is being copied from the journal; that has failed since the last snapshot.
	rebuilding, rebuildFailed atomic.Bool
	admitted                  atomic.Uint64 // as many entries were decided when the replica became a voter
	named                     namedPolicy
	members                   atomic.Pointer[Membership] // at the end of the journal; nil: not known
	lent                      atomic.Pointer[memberSeen] // see lend; nil: nothing
	marked                    string                     // see mark
	history                   uint64                     // of the epoch that the replica ran in last; of the goroutine that runs it

	// Of the goroutine that appends: the loop, or the one that fetches a state.
	at   consensus.Position // behind the last record appended
	lost bool               // the journal has no snapshot to begin with

	poison poisonWatch

	closing    sync.Once
	ended      chan struct{}
	background sync.WaitGroup
}

// lockStorage makes the journal's directory this replica's own, if there is to be a journal. It
// changes no journal.
func (r *Replica) lockStorage() error {
	if r.cfg.Journal == "" {
		return nil
	}
	s := &storage{
		r: r, dir: r.cfg.Journal, event: make(chan struct{}, 1), queues: map[int]chan epoch.Message{}, ended: make(chan struct{}),
		version: func() uint32 { return 0 },
	}
	for id := 1; id <= rdmaio.MaxNodes; id++ {
		s.queues[id] = make(chan epoch.Message, queuedMessages)
	}
	if v, ok := r.app.(interface{ BehaviourVersion() uint32 }); ok {
		s.version = v.BehaviourVersion
	}
	if r.cfg.simulated != nil {
		s.options = r.cfg.simulated.journal
	}
	verifying := &pacer{rest: s.rest, ratio: verifyRest}
	s.options.Disk, s.options.Every = lockedDisk{r.cfg.Disk(), s.dir}, r.cfg.syncEvery()
	s.options.Notify, s.options.Pause = r.park.Wake, func() { verifying.pause() }
	var err error
	s.unlock, err = r.cfg.Disk().Lock(s.dir)
	if err != nil {
		return s.about(err)
	}
	r.storage, r.gate.journal = s, s
	return s.about(s.own())
}

// about says that an error is about the journal.
func (s *storage) about(err error) error {
	if err == nil || err == ErrStopping {
		return err
	}
	return fmt.Errorf("journal %s: %w", s.dir, advised(err))
}

// lockedDisk is a disk on which the storage holds the lock of the journal's directory already.
type lockedDisk struct {
	journal.Disk
	dir string
}

func (d lockedDisk) Lock(dir string) (func() error, error) {
	if dir == d.dir {
		return func() error { return nil }, nil
	}
	return d.Disk.Lock(dir)
}

func (d lockedDisk) Link(from, to string) error { return journal.Link(d.Disk, from, to) }

// own checks whose directory this is, and writes that into a new one.
func (s *storage) own() (err error) {
	cfg, f := &s.r.cfg, &s.file
	*f, err = readEpochFile(s.options.Disk, s.dir)
	if err != nil {
		return err
	}
	if f.Cluster != "" && (f.Cluster != cfg.Cluster || f.ID != cfg.ID) {
		return fmt.Errorf("it belongs to replica %d of cluster %q; choose another directory", f.ID, f.Cluster)
	}
	if !s.r.known.changed.Load() { // otherwise the journals say who votes
		if err := cfg.hasAll(&f.Record); err != nil {
			return err
		}
		if f.Record.Begun.Number > 0 && f.NonVoter == s.r.votes() {
			return cfg.errOtherSeat(cfg.ID)
		}
	}
	f.NonVoter = !s.r.votes()
	s.inspect()
	if s.unread != nil && repairable(s.unread) == nil {
		return s.unread
	}
	if f.Cluster != "" {
		return nil
	}
	f.Cluster, f.ID = cfg.Cluster, cfg.ID
	return f.write(s.options.Disk, s.dir)
}

// inspect reads the journal without changing it.
func (s *storage) inspect() {
	s.view, s.unread = journal.Inspect(s.dir, s.options)
	switch {
	case errors.Is(s.unread, journal.ErrNone):
		s.unread = nil
	case s.unread != nil:
	case s.view.Damage() != nil:
		s.view, s.unread = nil, s.view.Damage()
	default:
		s.at, s.unread = s.view.Last(), s.view.Unreadable()
	}
}

// hasAll refuses a configuration without voters that the cluster has had. A majority of those that
// are left may lack what a majority of all has: it would continue without it.
func (c *Config) hasAll(r *epoch.Record) error {
	var gone []string
	for _, id := range slices.Sorted(maps.Keys(r.Others)) {
		if m, is := c.member(id); !is {
			gone = append(gone, strconv.Itoa(id))
		} else if m.NonVoter && r.Begun.Number > 0 {
			return c.errOtherSeat(id)
		}
	}
	if len(gone) == 0 || r.Begun.Number == 0 {
		return nil
	}
	return fmt.Errorf("the cluster also has replica %s, which the configuration leaves out, and others may lack orders that it has. "+
		"Start with all members, and then remove one (member remove); if that is not possible, take a backup there (exchange backup), and restore it on each replica of the new cluster (exchange restore)",
		strings.Join(gone, " and "))
}

// errOtherSeat says that a member has gained or lost its vote since the journal was written.
func (c *Config) errOtherSeat(id int) error {
	was, is := "votes", "a non-voter"
	if c.Seats().Has(id) {
		was, is = "is a non-voter", "a voter"
	}
	return fmt.Errorf("replica %d %s in this cluster, and the configuration makes it %s: the new voters may lack orders that the old ones have. "+
		"Set it back, and change the voters while the cluster runs (member promote, member demote); or take a backup (exchange backup), and restore it on each replica of the new cluster (exchange restore)",
		id, was, is)
}

// open opens the journal for writing, and makes the member.
func (s *storage) open() (err error) {
	cfg, record := &s.r.cfg, &s.file.Record
	// Open begins a new use of the journal, after which nobody can tell any more how the last one
	// ended, or that its segments were gone. So both are stored before.
	record.Broken = record.Broken || s.view != nil && !s.view.Unbroken()
	stale := s.view == nil || s.file.Incarnation != 0 && s.file.Incarnation < s.r.start.before || s.endsBeforeMark()
	on := epoch.Config{
		ID: cfg.ID, Found: cfg.Found, Policy: policyNamed(cfg.Durability).ofEpoch(), Stale: stale,
		Directory: uint64(max(time.Now().Unix(), 1)), Ran: s.r.start.used || cfg.othersRanHere(),
	}
	for _, m := range cfg.Members {
		on.Members = append(on.Members, m.ID)
		if m.NonVoter {
			on.NonVoters = append(on.NonVoters, m.ID)
		}
	}
	*record = epoch.New(on, *record, s.at).Record()
	if err = s.file.write(s.options.Disk, s.dir); err != nil {
		return err
	}
	s.journal, err = journal.Open(s.dir, s.options)
	if err != nil {
		return err
	}
	s.view, s.at = nil, s.journal.Last()
	if err = s.findBeginning(); err != nil {
		return errors.Join(err, s.journal.Close())
	}
	if why := s.journal.Volatile(); why != "" && cfg.Volatile != nil {
		cfg.Volatile(why)
	}
	record.Broken = record.Broken || !s.journal.Unbroken()
	on.Ran, on.Stale = on.Ran && record.Begun.Number == 0 && s.at.Index == 0, false
	s.member = epoch.New(on, *record, s.at)
	s.member.Now(uint64(time.Now().UnixNano()))
	s.opened.Store(true)
	return nil
}

// findBeginning lets the journal begin at a snapshot behind its end. The process died between the
// two steps of beginning anew, or the power failed before the snapshot's last entries were synced.
func (s *storage) findBeginning() error {
	for _, snapshot := range s.journal.Snapshots() {
		if snapshot.At.Index <= s.at.Index || snapshot.Verify() != nil {
			continue
		}
		if err := s.setAside(s.journal.First(), "the journal ends before its newest snapshot, and restarts from "+
			"that snapshot"); err != nil {
			return err
		}
		if err := s.handOver(s.at.Index, s.file.Record); err != nil {
			return err
		}
		s.at = snapshot.At
		s.members.Store(nil)
		return s.journal.Begin(snapshot.At)
	}
	return nil
}

// serve begins to talk to the other members, and the work in the background.
func (s *storage) serve() {
	s.tellEnd()
	if k := &s.r.known; k.changed.Load() {
		s.r.keepMembers(k.list.Load())
	}
	s.agrees.Store(!s.r.stopping.Load())
	for id := range s.queues {
		s.background.Go(func() { s.send(id) })
	}
	s.background.Go(s.verify)
	s.background.Go(s.tick)
	s.background.Go(s.snapshots)
}

// errLoading is the answer to other members before the journal is open.
func (s *storage) errLoading() error {
	if why := s.r.Waits(); why != "" {
		return errors.New(why)
	}
	return errors.New("this replica loads its journal")
}

// Append takes an entry before it is applied; false: there is no room at present.
func (s *storage) Append(r journal.Record) bool { return s.gap.Load() || s.appendRecord(r) }

func (s *storage) appendRecord(r journal.Record) bool {
	if !s.journal.Append(r) {
		return false
	}
	s.at = r.After
	s.named.note(policyOfEntry(r.Payload[0]), r.After.Index)
	s.noteMembers(&r)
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

// Answerable tells whether a restart would find the entries that are applied here, or know that
// they are missing.
func (s *storage) Answerable() bool { return s.counts.Load() || s.gap.Load() }

// Err says why the journal has stopped.
func (s *storage) Err() error { return s.journal.Err() }

// close ends the use of the journal. Everything appended is synced.
func (s *storage) close() (err error) {
	s.closing.Do(func() {
		close(s.ended)
		s.r.awaitRefusing(&s.background)
		if s.opened.Load() {
			if s.journal.Err() == nil {
				s.step((*epoch.Member).Note)
				s.mark()
			}
			s.mu.Lock()
			s.agrees.Store(false) // no answer writes to the directory after it is unlocked
			s.mu.Unlock()
			err = errors.Join(s.noteEnd(), s.journal.Close())
		}
		err = errors.Join(err, s.unlock())
	})
	return err
}

func (s *storage) record() epoch.Record {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.member.Record()
}

// peer returns what another member said last; answers: not long ago.
func (s *storage) peer(id int) (i epoch.Info, answers bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.member.Peer(id)
}
