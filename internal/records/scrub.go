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
	scrubEvery      = oneDay
	scrubMovedEvery = 30 * oneDay
	// scrubAgain is the interval for a file that has failed, because the error may pass.
	scrubAgain = 10 * time.Minute
	// One call of Scrub begins no further file after scrubBytes. It pauses after each MiB, so that
	// the journal has the disk.
	scrubBytes = 64 << 20
	scrubPause = 10 * time.Millisecond
)

// scrubbed is what the last reading of a file has found.
type scrubbed struct {
	due   time.Time
	end   consensus.Position
	fault error
}

// Scrub looks for missing files, and reads the next files that are due. Call it every few seconds,
// from one goroutine.
func (k *Keeper) Scrub(ctx context.Context) error {
	s, err := k.look()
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
	_, err = k.look()
	return err
}

// scrubPart reads the files that are due, up to the first fault.
func (k *Keeper) scrubPart(p *part, m *meter) {
	if p.lacksFile() != nil {
		return // each survey sees that
	}
	now, c := k.o.Now(), cursor{at: p.Base, exact: true}
	for _, name := range p.dataFiles() {
		last := k.scrubbed[p.stamp(name)]
		wasCut := last.fault == nil && last.end.Index != p.lastIn(name)
		if wasCut || !now.Before(last.due) {
			if m.done >= scrubBytes {
				return
			}
			fault := p.verifyFile(name, &c, m)
			if m.ctx.Err() != nil || hasVanished(fault) {
				return
			}
			last = scrubbed{now.Add(p.scrubInterval(fault)), c.at, fault}
			k.scrubbed[p.stamp(name)] = last
		}
		if last.fault != nil {
			return
		}
		c.at = last.end
	}
}

func (p *part) scrubInterval(fault error) time.Duration {
	switch {
	case fault != nil:
		return scrubAgain
	case p.moved:
		return scrubMovedEvery
	}
	return scrubEvery
}

// damageOf returns the faults of the survey's files, and forgets all other files. A fault from
// before the replica's start stands until its file is read again.
func (k *Keeper) damageOf(s *survey) map[string]string {
	present, damaged := map[string]scrubbed{}, map[string]string{}
	for _, p := range s.parts {
		for _, name := range p.dataFiles() {
			stamp := p.stamp(name)
			last, read := k.scrubbed[stamp]
			if read {
				present[stamp] = last
			}
			if last.fault != nil {
				damaged[stamp] = last.fault.Error()
			} else if why, was := s.scope.Damaged[stamp]; was && !read {
				damaged[stamp] = why
			}
		}
	}
	k.scrubbed = present
	return damaged
}
