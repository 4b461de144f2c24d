package server

import (
	"time"

	"exchange/internal/disk"
	"exchange/internal/replicaapi"
)

// spaceTimeout is how long the status waits for the free space of the journal's disk. It is shorter
// than the time for which `exchange status` waits for an answer.
const spaceTimeout = 500 * time.Millisecond

// diskSpace describes a disk, in bytes. Both values are 0 if they are unknown.
type diskSpace struct{ free, size uint64 }

// spaceOf returns a function that gives the space on a directory's disk, even if that disk hangs.
func spaceOf(dir string) func() diskSpace {
	return disk.WithTimeout(spaceTimeout, func() (s diskSpace) {
		s.free, s.size, _ = disk.Space(dir)
		return s
	})
}

// logHungDisk logs when the journal's disk begins to hang, and when it continues. The loop calls it
// with each new status, before it publishes that status.
func (r *Replica) logHungDisk(s *replicaapi.Status) {
	var before time.Duration
	if old := r.status.Load(); old != nil {
		before = old.DiskHung
	}
	switch {
	case s.DiskHung > 0 && before == 0:
		r.log.Error().Str("dir", r.cfg.JournalDir()).Dur("for", s.DiskHung).
			Msg("the journal's disk hangs; check the disk, and stop no other voter meanwhile")
	case s.DiskHung == 0 && before > 0:
		r.log.Info().Dur("after", before).Msg("the journal's disk works again")
	}
}
