package records

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"exchange/consensus/journal"
	"exchange/internal/planted"
)

// Policy says how long records are kept.
type Policy struct {
	Days     int   // a day is removed so many times 24 hours after its end
	MaxBytes int64 // the oldest parts are removed beyond this
	KeepFree int64 // and if the disk has fewer bytes free
}

// KeeperOptions are those of a Keeper. Any goroutine calls the functions. Only Changed may be nil.
type KeeperOptions struct {
	JournalDir string
	Venue
	Policy

	Now  func() time.Time
	Free func() int64 // bytes on the journal's disk
	// Warn gets each warning of Status when it is new, and again every day.
	Warn func(warning string)
	// Removed is told of a part that is removed, SetAside of entries that are no records any more.
	Removed  func(Removal)
	SetAside func(journal.Aside)
	// Changed is called when a gap or the room for statements has come or gone. It must not wait.
	Changed func()
}

// Keeper files the entries of a replica's journal by day, repairs the days, and removes old ones.
// It implements replica.Keeper. It reads the disk for each step, so an operator may move days at
// any time.
type Keeper struct {
	o        KeeperOptions
	hasFunds atomic.Bool
	// droppedStatements is the size of the files for statements that wait for room.
	droppedStatements atomic.Int64
	// looking keeps an older survey from replacing a newer one.
	looking sync.Mutex

	scrubbed map[string]scrubbed // by stamp; only Scrub uses it
	// agreed says that the scope was compared with all other replicas. Only Fill uses these fields.
	agreed       bool
	triedToAgree time.Time

	mu      sync.Mutex // what follows
	status  Status
	failure error // of the last filing
	said    map[string]time.Time
	// started is the time of the first Trim, and startBytes the size of the records then.
	started    time.Time
	startBytes int64
	shortage   shortage
	gaps       knownGaps
	lost       []uint64 // the last entries of the gaps that no replica can fill
}

// NewKeeper touches no file.
func NewKeeper(o KeeperOptions) *Keeper {
	return &Keeper{o: o, said: map[string]time.Time{}, scrubbed: map[string]scrubbed{},
		status: Status{KeepDays: o.Days, RoomBytes: o.MaxBytes}}
}

func (k *Keeper) dir() string { return filepath.Join(k.o.JournalDir, Dir) }

const (
	// partsPerRoom is into how many parts a day is divided that takes all the room.
	partsPerRoom = 8
	// journalNeeds is how many bytes of the disk no copy takes: two segments and some more.
	journalNeeds = 160 << 20
)

// filing returns one for a journal; nil: entries are only set aside.
func (k *Keeper) filing(j Journal) *filing {
	return &filing{
		Venue: k.o.Venue, ctx: context.Background(), journalDir: k.o.JournalDir, journal: j, linkFrom: k.o.JournalDir,
		partBytes: uint64(max(k.Status().RoomBytes/partsPerRoom, 1)), reserve: k.reserve, setAside: k.o.SetAside,
	}
}

func (k *Keeper) reserve(bytes int64) error {
	if free := k.o.Free(); free < bytes+min(journalNeeds, k.o.KeepFree) {
		return fmt.Errorf("the disk has only %s free, which the journal needs", Size(free))
	}
	return nil
}

func (k *Keeper) locked(do func() error) error { return withLock(k.o.JournalDir, do) }

// Keep files the entries up to the journal's newest snapshot. The journal must keep those behind
// needed. After a failure it must keep everything, as long as its disk has room.
func (k *Keeper) Keep(j *journal.Journal) (needed uint64, prune bool) {
	var p *part
	f := k.filing(j)
	err := k.locked(func() (err error) {
		if bases := basesOf(j); len(bases) > 0 && !planted.Bug("the journal is pruned without keeping its entries") {
			p, err = f.file(bases[len(bases)-1].at.Index, false)
		}
		return err
	})
	if f.leftGap {
		_, _ = k.look() // Scrub looks again, and reports an error
	}
	k.filed(err)
	if err != nil {
		return math.MaxUint64, k.o.Free() < k.o.journalReserve()
	}
	if p == nil {
		return math.MaxUint64, true
	}
	return p.End.Index, true
}

// Cut sets the records behind an entry aside, because the cluster continues without them.
func (k *Keeper) Cut(last uint64) error {
	return k.locked(func() error {
		return k.filing(nil).cut(last, whyGivenUp(last))
	})
}

// Leave files all entries up to last, because the journal is about to begin anew. If they cannot be
// filed, the replica goes on: it has set its journal aside, and the gap is reported.
func (k *Keeper) Leave(j *journal.Journal, last uint64) error {
	if err := k.Cut(last); err != nil {
		return err
	}
	k.filed(k.locked(func() error {
		_, err := k.filing(j).file(last, true)
		return err
	}))
	return nil
}

// filed notes how a filing ended, and brings the status up to date.
func (k *Keeper) filed(err error) {
	k.mu.Lock()
	k.failure = err
	k.mu.Unlock()
	k.Trim()
}

// Status is as of the last Trim. It does not wait for the disk.
func (k *Keeper) Status() Status {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.status
}

// Size writes a number of bytes for people.
func Size(bytes int64) string {
	size, unit := float64(bytes)/1024, 0
	for ; size >= 1024 && unit < 3; unit++ {
		size /= 1024
	}
	return fmt.Sprintf("%.1f %ciB", size, "KMGT"[unit])
}

// name is the day of a part in messages.
func (p *part) name() string { return cmp.Or(p.Session, filepath.Base(p.day())) }
