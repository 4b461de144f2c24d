package records

import (
	"slices"
	"time"
)

// A replica never removes the last copy of an entry for lack of space. When the journal's disk has
// less than Policy.KeepFree free, it takes these steps:
//
//  1. It removes files for statements, which it can make again (statements.go).
//  2. It removes the parts that two other replicas have, and fetches them again when there is room.
//  3. It reports that it lacks room (Keeper.LacksRoom). The leader refuses new orders if too few
//     voters have room.
//
// A replica does not rely on the copy at another replica that is short of space too. Each replica
// records its own shortage before it asks the others. So two replicas never both remove a part
// because the other one has it.

const (
	whyDiskShort = "records.keep_free_bytes"
	// answersLast is how long a replica relies on the other replicas' answers about the entries
	// that they have.
	answersLast = time.Minute
)

// A shortage describes a disk that lacks free space even after the older files for statements were
// removed. It is zero while the disk has enough room.
type shortage struct {
	since time.Time
	// elsewhere lists, for each other replica, the entries that were safe there. The field asked is
	// when those replicas were asked.
	elsewhere [][]Entries
	asked     time.Time
}

// copiesKept is how many other replicas must have an entry before a short disk gives it up. The
// entry then still survives the loss of one host.
const copiesKept = 2

// isElsewhere reports whether copiesKept other replicas with enough room have recently had all
// entries from first to last.
func (s shortage) isElsewhere(now time.Time, first, last uint64) bool {
	copies := 0
	for _, entries := range s.elsewhere {
		if covers(entries, first, last) {
			copies++
		}
	}
	return now.Sub(s.asked) < answersLast && copies >= copiesKept
}

func (k *Keeper) knownShortage() shortage {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.shortage
}

// LacksRoom reports whether the journal's disk had less than Policy.KeepFree free at the last Trim,
// although the replica had removed all that it may remove. Any goroutine may call it.
func (k *Keeper) LacksRoom() bool { return k.lacksRoom.Load() }

// journalReserve returns the free space, in bytes, that the records always leave to the journal.
func (p Policy) journalReserve() int64 { return max(p.KeepFree/4, min(journalNeeds, p.KeepFree)) }

// roomToFetch returns the largest size, in bytes, of a part that may be fetched now. It leaves a
// margin, so that Trim does not remove the part again at once. A part that replaces a damaged part
// needs no margin, because the old part is then deleted.
func (k *Keeper) roomToFetch(replaces bool) int64 {
	free := k.o.Free()
	most := free - k.o.journalReserve()
	if replaces {
		return most
	}
	return min(most, max((free-k.o.KeepFree)/100*warnPercent, leastRoom-k.Status().Bytes))
}

// measureDisk finds out how much space the records may use before the disk is short.
func (r *trimPass) measureDisk() {
	r.onDisk = bytesOf(r.parts) + r.o.Free() - r.o.KeepFree
	r.room = min(r.o.MaxBytes, max(r.onDisk, leastRoom))
}

// spare returns the disk's free space beyond Policy.KeepFree. It is negative if the disk is short.
// It counts removed parts as free at once, although some file systems free them only later.
func (r *trimPass) spare() int64 { return r.onDisk - bytesOf(r.parts) }

// canShrink reports whether the records are large enough that the removal of a part would help.
func (r *trimPass) canShrink() bool { return len(r.parts) > 1 && bytesOf(r.parts) > leastRoom }

// freeDisk removes parts that other replicas have, the oldest first, until the disk has room.
func (r *trimPass) freeDisk() error {
	known := r.knownShortage()
	for _, p := range slices.Clone(r.parts) {
		if r.spare() >= 0 || !r.canShrink() || p == newest(r.parts) {
			break
		}
		if !known.isElsewhere(r.now, p.First, p.reach()) {
			continue
		}
		if err := r.remove(p, whyDiskShort); err != nil {
			return err
		}
	}
	return nil
}

// noteShortage records whether the disk is short after this pass. A replica that has not yet asked
// the others for copies may still be able to make room, so it does not hold up orders yet. It waits
// for their answers only while half of Policy.KeepFree is left.
func (r *trimPass) noteShortage() {
	r.mu.Lock()
	short := r.spare() < 0
	begins := short && r.shortage.since.IsZero()
	if !short {
		r.shortage = shortage{}
	} else if begins {
		r.shortage.since = r.now
	}
	mayRecover := r.shortage.asked.IsZero() && r.canShrink() && -r.spare() < r.o.KeepFree/2
	r.lacksRoom.Store(short && !mayRecover)
	r.mu.Unlock()
	if begins {
		r.changed()
	}
}

// warnOfDisk adds warnings to the Status if the disk will soon be short, if it is short, or if it
// has caused the removal of files for statements.
func (r *trimPass) warnOfDisk(s *Status, warn func(topic, format string, values ...any)) {
	const outlook = "New orders are refused while no majority of the voters has room. Free the disk, or move days " +
		"elsewhere (exchange records move -c FILE --to DIR)"
	keepFree := Size(r.o.KeepFree)
	if r.spare() < 0 {
		s.DiskShort, s.NearlyFull = true, true
		warn("disk", "the journal's disk has less free than records.keep_free_bytes (%s). %s, or lower that setting",
			keepFree, outlook)
	} else if r.spare() < r.o.KeepFree || r.nearlyFull(r.onDisk) {
		s.NearlyFull = true
		warn("disk soon", "the journal's disk will soon have less free than records.keep_free_bytes (%s). %s",
			keepFree, outlook)
	}
	if dropped := r.droppedStatements.Load(); dropped > 0 {
		s.DiskShort = true
		warn("statements", "%s of files for statements were removed, because the journal's disk had less free than "+
			"records.keep_free_bytes. This replica refuses the lists that need them until they fit again: free the disk, "+
			"or move days elsewhere (exchange records move -c FILE --to DIR)", Size(dropped))
	}
}
