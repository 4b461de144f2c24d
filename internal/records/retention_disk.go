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
// A replica does not rely on the disk of another one that is short of space too. Each notes its own
// shortage before it asks, so two replicas never both remove a part because the other has it.

const (
	whyDiskShort = "records.keep_free_bytes"
	leastAlarm   = time.Hour
	// answersLast is for how long the answers of the other replicas count.
	answersLast = time.Minute
)

// shortage is the state of a disk that stays short after step 1. The zero value: it has room.
type shortage struct {
	since time.Time
	// elsewhere is what the other replicas had at the time asked.
	elsewhere []Entries
	asked     time.Time
}

// journalReserve is the free space below which the journal is in danger.
func (p Policy) journalReserve() int64 { return max(p.KeepFree/4, min(journalNeeds, p.KeepFree)) }

// roomToFetch returns how many bytes a fetched part may have. The margin keeps the part from being
// removed again at once. A part that replaces another one needs its room only for a moment.
func (k *Keeper) roomToFetch(replaces bool) int64 {
	free := k.o.Free()
	most := free - k.o.journalReserve()
	if replaces {
		return most
	}
	return min(most, max((free-k.o.KeepFree)/100*warnPercent, leastRoom-k.Status().Bytes))
}

// freeDisk takes steps 2 and 3, until the records have at most so many bytes.
func (r *review) freeDisk(allowed int64) error {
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

func (r *review) removeForDisk(allowed int64, may func(*part) bool) error {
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

func (r *review) noteShortage(short bool) shortage {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !short || len(r.parts) < 2 {
		r.shortage = shortage{}
	} else if r.shortage.since.IsZero() {
		r.shortage.since = r.now
	}
	return r.shortage
}

// warnOfDisk raises the alarm of step 3, and warns of step 1.
func (r *review) warnOfDisk(s *Status, warn func(topic, format string, values ...any)) {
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
