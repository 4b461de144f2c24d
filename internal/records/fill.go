package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
	"time"
)

// A replica fills its gaps in these steps:
//
//  1. It asks the other replicas which entries they have (holdings.go).
//  2. After each start, it extends its scope to the older days of the other replicas. That is how a
//     replica with a new disk learns where the records begin.
//  3. It fetches the last missing part of each gap, the newest gap first (fetch.go).
//  4. It stops expecting the entries before its oldest part when they are older than Policy.Days,
//     or when the last replica that had them has removed them on purpose.
//  5. It removes the damaged parts that fetched parts have replaced.

// agreeEvery is how often a replica asks the others again where the records begin, as long as one
// of them is down or has a gap.
const agreeEvery = time.Minute

// firstFillLasts is how long Fill may keep failing after a start before its gaps count as lasting.
// The other replicas may need that time for a snapshot (ErrNotFiled).
const firstFillLasts = 3 * time.Minute

// Fill fetches the entries that are missing from the records, as far as the peers have them. It
// calls filled for each fetched part. The error says why a gap remains. Fill must not be called
// concurrently.
func (k *Keeper) Fill(ctx context.Context, peers iter.Seq[Peer], filled func(session string, first, last uint64)) (failed error) {
	defer func() { k.noteAttempt(failed) }()
	if !k.needsOthers() {
		return nil
	}
	others := k.askOthers(ctx, peers)
	if !k.knownShortage().since.IsZero() {
		k.Trim()
	}
	s, remains := k.refreshGaps()
	if s != nil && (!k.agreed || s.first == 0) {
		remains = k.agree(s, others)
	}
	var lost []uint64
	for below := uint64(math.MaxUint64); ctx.Err() == nil; {
		s, err := k.refreshGaps()
		if s == nil {
			return errors.Join(remains, err)
		}
		g := s.gapBelow(below)
		if g == nil {
			k.mu.Lock()
			k.lost = lost
			k.mu.Unlock()
			return errors.Join(remains, err, k.removeReplaced(s))
		}
		below = g.Last
		switch {
		case k.hasLapsed(s, g, others):
			err = k.changeScope(func(s *scope) { s.First = g.Last + 1 })
		case others.allLack(g.Last) && len(g.damaged) == 0:
			lost = append(lost, g.Last)
			err = fmt.Errorf("no other replica has entry %d", g.Last)
		default:
			err = k.fetchFromAny(ctx, peers, s, g, filled)
		}
		remains = errors.Join(remains, err)
	}
	return ctx.Err()
}

// TriedToFill reports whether the Keeper has fetched what it can since its start. A gap that
// remains may last for long: no other replica has its entries, or the downloads keep failing.
func (k *Keeper) TriedToFill() bool { return k.triedToFill.Load() }

func (k *Keeper) noteAttempt(failed error) {
	now := k.o.Now()
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.gaps.first == 0 {
		return
	}
	k.fillBegan = cmp.Or(k.fillBegan, now)
	mayCome := slices.ContainsFunc(k.gaps.shown, func(g Gap) bool { return !slices.Contains(k.lost, g.Last) })
	if failed == nil || !mayCome || now.Sub(k.fillBegan).Abs() >= firstFillLasts {
		k.triedToFill.Store(true)
	}
}

// needsOthers reports whether Fill has a reason to ask the other replicas.
func (k *Keeper) needsOthers() bool {
	if !hasBegun(k.o.JournalDir) {
		return false
	}
	due := !k.agreed && k.o.Now().Sub(k.triedToAgree).Abs() >= agreeEvery
	k.mu.Lock()
	defer k.mu.Unlock()
	return due && k.gaps.first > 1 || k.gaps.first == 0 || len(k.gaps.shown) > 0 || !k.shortage.since.IsZero()
}

// gapBelow returns the newest gap that ends before an entry and should be fetched, or nil.
func (s *inventory) gapBelow(entry uint64) *gapDetails {
	for _, g := range slices.Backward(s.gaps) {
		if g.Last < entry && !g.tombstone.retired() && !s.isUnmounted(&g) {
			return &g
		}
	}
	return nil
}

// agree decides from the other replicas' answers at which entry this replica's records should
// begin, and stores that entry in the scope. It does nothing unless at least half of the other
// replicas have answered.
func (k *Keeper) agree(s *inventory, o others) error {
	k.triedToAgree = k.o.Now()
	first := s.first
	if p := s.oldest(); p != nil {
		first = cmp.Or(first, p.First)
	} else if len(s.gaps) > 0 {
		first = cmp.Or(first, s.gaps[0].Last+1)
	}
	if first == 0 || len(o.answers) < o.silent {
		return nil
	}
	wanted, whole := o.archivedFrom(s), o.silent == 0
	for _, h := range o.answers {
		whole = whole && len(h.Gaps) == 0
		for _, e := range h.readable() {
			if e.Until.IsZero() || !k.isOld(e.Until) {
				wanted = min(wanted, e.First)
			}
		}
	}
	first = min(first, max(wanted, s.floor))
	err := k.changeScope(func(s *scope) { s.First = first })
	k.agreed = whole && err == nil
	return err
}

func (k *Keeper) isOld(until time.Time) bool {
	return k.o.Now().Sub(until) > time.Duration(k.o.Days)*oneDay
}

// hasLapsed reports whether the replica can stop expecting a gap before its oldest part. That is so
// if the entries are too old to keep, or if they were removed on purpose and no other replica has
// them.
func (k *Keeper) hasLapsed(s *inventory, g *gapDetails, o others) bool {
	if !g.leading || g.next == nil || len(g.damaged) > 0 || len(archivesBefore(s.tombstones, g.Last)) > 0 {
		return false
	}
	if k.isOld(g.To) && len(o.answers) >= o.silent && g.Last < o.archivedFrom(s) {
		return true
	}
	return o.allLack(g.Last) && (g.tombstone.retired() || o.anyRemoved(g.Last))
}

// fetchFromAny asks one peer after another for the last part of a gap, until a download succeeds.
func (k *Keeper) fetchFromAny(ctx context.Context, peers iter.Seq[Peer], s *inventory, g *gapDetails,
	filled func(session string, first, last uint64)) (failed error) {
	for peer := range peers {
		p, err := k.fetch(ctx, peer, s, g)
		if err == nil {
			filled(p.name(), p.First, p.Last)
			k.Trim()
			return nil
		}
		failed = errors.Join(failed, err)
	}
	return cmp.Or(failed, errors.New("there is no other replica"))
}

// removeReplaced removes the damaged parts whose entries are now all in intact parts.
func (k *Keeper) removeReplaced(s *inventory) (err error) {
	replaced := slices.DeleteFunc(slices.Clone(s.parts), func(p *part) bool { return !s.isReplaced(p) })
	if len(replaced) == 0 {
		return nil
	}
	for _, p := range replaced {
		err = errors.Join(err, k.locked(func() error {
			now, err := readPart(p.dir)
			if err != nil || now.reach() != p.reach() || now.bytes != p.bytes {
				// The part has changed or vanished meanwhile, so a later call must judge it again.
				return ignoreMissing(err)
			}
			return removePart(p)
		}))
	}
	_, unseen := k.refreshGaps()
	return errors.Join(err, unseen)
}

// isReplaced reports whether a part is damaged, and intact parts of its day have all its entries.
func (s *inventory) isReplaced(p *part) bool {
	if p.fault == "" || !slices.ContainsFunc(s.intact(), p.isOfDay) {
		return false
	}
	return p.reach() == p.Base.Index || covers(storedIn(s.parts), min(max(p.First, s.first), p.reach()), p.reach())
}
