package records

import (
	"slices"
	"time"
)

// When the journal's disk has less than Policy.KeepFree free, the replica frees it in this order:
//
//  1. It removes files for statements, which it can make again (statements.go).
//  2. It removes the parts that another replica has, and fetches them again when there is room.
//  3. It raises an alarm. It removes the other parts only when the alarm has stood for leastAlarm,
//     or when the journal is about to run out of space.
//
// A replica does not rely on the copy at another replica that is short of space too. Each replica
// records its own shortage before it asks the others. So two replicas never both remove a part
// because the other one has it.

const (
	whyDiskShort = "records.keep_free_bytes"
	leastAlarm   = time.Hour
	// answersLast is how long a replica relies on the other replicas' answers about the entries
	// that they have.
	answersLast = time.Minute
)

// A shortage describes a disk that lacks free space even after the older files for statements were
// removed. It is zero while the disk has enough room.
type shortage struct {
	since time.Time
	// elsewhere lists the entries that were safe at other replicas, and asked is when those
	// replicas were asked.
	elsewhere []Entries
	asked     time.Time
}

// journalReserve returns the free space, in bytes, that the journal needs even if days must be
// removed for it.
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

// freeDisk removes parts to shrink the records to the allowed number of bytes. It begins with parts
// that another replica has. It removes other parts only after the alarm has lasted for leastAlarm,
// or if the journal needs the space.
func (r *trimPass) freeDisk(allowed int64) error {
	known := r.noteShortage(bytesOf(r.parts) > allowed)
	if known.since.IsZero() {
		return nil
	}
	isElsewhere := func(p *part) bool {
		return r.now.Sub(known.asked) < answersLast && covers(known.elsewhere, p.First, p.reach())
	}
	if err := r.removeForDisk(allowed, isElsewhere); err != nil {
		return err
	}
	r.noteShortage(bytesOf(r.parts) > allowed)
	r.publish(nil)
	most := allowed
	if r.now.Sub(known.since) < leastAlarm {
		most = max(allowed, bytesOf(r.parts)+r.o.Free()-r.o.journalReserve())
	}
	err := r.removeForDisk(most, func(*part) bool { return true })
	r.noteShortage(bytesOf(r.parts) > allowed)
	return err
}

func (r *trimPass) removeForDisk(allowed int64, may func(*part) bool) error {
	for _, p := range slices.Clone(r.parts) {
		if bytesOf(r.parts) <= allowed || p == newest(r.parts) {
			break
		}
		if !may(p) {
			continue
		}
		if err := r.remove(p, whyDiskShort); err != nil {
			return err
		}
	}
	return nil
}

func (r *trimPass) noteShortage(short bool) shortage {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !short || len(r.parts) < 2 {
		r.shortage = shortage{}
	} else if r.shortage.since.IsZero() {
		r.shortage.since = r.now
	}
	return r.shortage
}

// warnOfDisk adds warnings to the Status if a full disk threatens the last copy of a day, or has
// caused the removal of files for statements.
func (r *trimPass) warnOfDisk(s *Status, warn func(topic, format string, values ...any)) {
	r.mu.Lock()
	since := r.shortage.since
	r.mu.Unlock()
	if !since.IsZero() {
		s.DiskShort = true
		warn("disk", "the journal's disk has less free than records.keep_free_bytes (%s). Even days that no other replica "+
			"has will be removed from %s on, or as soon as only %s are free: free the disk now, or move days elsewhere "+
			"(exchange records move -c FILE --to DIR)", Size(r.o.KeepFree), since.Add(leastAlarm).UTC().Format(time.RFC3339), Size(r.o.journalReserve()))
	}
	if dropped := r.droppedStatements.Load(); dropped > 0 {
		s.DiskShort = true
		warn("statements", "%s of files for statements were removed, because the journal's disk had less free than "+
			"records.keep_free_bytes. This replica refuses the lists that need them until they fit again: free the disk, "+
			"or move days elsewhere (exchange records move -c FILE --to DIR)", Size(dropped))
	}
}
