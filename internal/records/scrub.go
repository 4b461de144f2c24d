package records

import (
	"context"
	"maps"
	"slices"
	"time"

	"exchange/consensus"
)

// A replica reads all files of its records in the background, so that it finds damage while other
// replicas still have the entries. It reads each file after a start, when the file is new or has
// changed, and then at intervals. The newest files come first.
const (
	scrubEvery = oneDay
	// scrubOldEvery is the interval for moved parts, and for parts that are older than it. A daily
	// check of years of records would never get to the oldest files.
	scrubOldEvery = 30 * oneDay
	// scrubAgain is how soon a file that failed its check is read again, because the error may be
	// temporary.
	scrubAgain = 10 * time.Minute
	// A call of Scrub opens no further file once it has read scrubBytes. It sleeps for scrubPause
	// after each MiB, to leave the disk to the journal.
	scrubBytes = 64 << 20
	scrubPause = 10 * time.Millisecond
)

// A scrubResult has the result of a file's last check, and the time at which the next check is due.
type scrubResult struct {
	due   time.Time
	end   consensus.Position
	fault error
}

// Scrub looks for missing files, and verifies the checksums of the next files whose check is due.
// Call it every few seconds, from one goroutine.
func (k *Keeper) Scrub(ctx context.Context) error {
	s, err := k.refreshGaps()
	if s == nil {
		return err
	}
	var paused int64
	m := &meter{ctx: ctx, total: 1 << 62, progress: func(done, _ int64) {
		if done-paused >= 1<<20 {
			paused = done
			time.Sleep(scrubPause)
		}
	}}
	for _, p := range slices.Backward(s.parts) {
		k.scrubPart(p, m)
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	damaged := k.damageOf(s)
	if maps.Equal(damaged, s.scope.Damaged) {
		return err
	}
	if err := k.changeScope(func(s *scope) { s.Damaged = damaged }); err != nil {
		return err
	}
	_, err = k.refreshGaps()
	return err
}

// scrubPart verifies those files of a part whose check is due. It stops at the first damaged file.
func (k *Keeper) scrubPart(p *part, m *meter) {
	if p.lacksFile() != nil {
		// A part with a missing file is already known to be damaged.
		return
	}
	now, c := k.o.Now(), cursor{at: p.Base, exact: true}
	for _, name := range p.dataFiles() {
		last := k.scrubbed[p.fingerprint(name)]
		wasCut := last.fault == nil && last.end.Index != p.lastIn(name)
		if wasCut || !now.Before(last.due) {
			if m.done >= scrubBytes {
				return
			}
			fault := p.verifyFile(name, &c, m)
			if m.ctx.Err() != nil || hasVanished(fault) {
				return
			}
			last = scrubResult{now.Add(p.scrubInterval(now, fault)), c.at, fault}
			k.scrubbed[p.fingerprint(name)] = last
		}
		if last.fault != nil {
			return
		}
		c.at = last.end
	}
}

func (p *part) scrubInterval(now time.Time, fault error) time.Duration {
	switch {
	case fault != nil:
		return scrubAgain
	case p.moved || now.Sub(p.Until) > scrubOldEvery:
		return scrubOldEvery
	}
	return scrubEvery
}

// damageOf returns the error texts of the damaged files, keyed by fingerprint. Damage that was
// found before the replica's start stays listed until the file is checked again. damageOf also
// drops the cached results of files that no longer exist.
func (k *Keeper) damageOf(s *inventory) map[string]string {
	present, damaged := map[string]scrubResult{}, map[string]string{}
	for _, p := range s.parts {
		for _, name := range p.dataFiles() {
			fingerprint := p.fingerprint(name)
			last, read := k.scrubbed[fingerprint]
			if read {
				present[fingerprint] = last
			}
			if last.fault != nil {
				damaged[fingerprint] = last.fault.Error()
			} else if why, was := s.scope.Damaged[fingerprint]; was && !read {
				damaged[fingerprint] = why
			}
		}
	}
	k.scrubbed = present
	return damaged
}
