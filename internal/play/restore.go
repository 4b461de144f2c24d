package play

import (
	"cmp"
	"context"
	"slices"
	"time"

	"exchange/internal/lab/orderflow"
)

// A halted or closed market rejects orders, and a new day or an operator cancels them. The file
// goes on meanwhile, and the player lists the offers that the market lacks. OUCH does not announce
// that trading resumes, so the player tries one of those offers now and then. If the market accepts
// it, the others follow in the order of their priority.

// retryEvery is the longest time between two such attempts.
const retryEvery = 250 * time.Millisecond

// lose notes that the market lacks a part of an offer, and may accept it later.
func (p *player) lose(f *offer) {
	missing := &p.missing[f.instrument]
	switch {
	case f.missing != nil || f.due() == 0:
	case p.flow.renews || missing.Len() >= maxRecorded:
		f.refused = true
	default:
		f.missing = missing.PushBack(f)
	}
}

// unlist undoes lose.
func (p *player) unlist(f *offer) {
	if f.missing != nil {
		p.missing[f.instrument].Remove(f.missing)
		f.missing = nil
	}
}

func (p *player) countMissing() (count int) {
	for i := range p.missing {
		count += p.missing[i].Len()
	}
	return count
}

// restoresBefore reports whether an attempt is due before a step. A step that trades needs the
// whole book, so it does not wait for the time of the next attempt.
func (p *player) restoresBefore(s *step, clock time.Time) bool {
	if p.retried || p.countMissing() == 0 {
		return false
	}
	trades := s.op == orderflow.IOC || s.matches()
	return clock.After(p.retryAt) || trades && p.missing[s.instrument].Len() > 0
}

// restore enters the missing offers of each instrument that accepts orders, and waits for all
// reports. The caller must not hold the session's lock.
func (p *player) restore(ctx context.Context) error {
	err := p.settle(ctx)
	for instrument := 0; instrument < len(p.missing) && err == nil; instrument++ {
		err = p.restoreInstrument(ctx, instrument)
	}
	p.retryAt = time.Now().Add(retryEvery)
	return err
}

func (p *player) restoreInstrument(ctx context.Context, instrument int) error {
	first, err := p.tryFirst(ctx, instrument)
	if first == nil || err != nil {
		return err
	}
	var queued []*offer
	p.locked(func() { queued = p.fromMissingOn(first) })
	err = p.awaitEach(ctx, queued, func(f *offer) bool {
		if p.inDoubt(f) {
			return false
		}
		p.lose(f)
		p.lowerTo(f, 0)
		return true
	})
	if err != nil {
		return err
	}
	err = p.awaitEach(ctx, queued, func(f *offer) bool {
		p.unlist(f)
		return p.adjust(f)
	})
	if err != nil {
		return err
	}
	return p.settle(ctx)
}

// tryFirst sends the first missing offer of an instrument. It returns that offer, or nil if there
// is none or if the market still lacks it.
func (p *player) tryFirst(ctx context.Context, instrument int) (first *offer, err error) {
	p.locked(func() {
		if front := p.missing[instrument].Front(); front != nil {
			first = front.Value.(*offer)
			p.raise(first, false)
		}
	})
	if first == nil {
		return nil, nil
	}
	err = p.settle(ctx)
	p.locked(func() {
		p.release(first)
		if first.missing != nil {
			first = nil
		}
	})
	return first, err
}

// fromMissingOn returns the offer first, the missing offers of its instrument, and all offers that
// belong behind one of them in a queue, in the order of their priority.
func (p *player) fromMissingOn(first *offer) (queued []*offer) {
	var all []*offer
	for _, f := range p.offers {
		if f.instrument == first.instrument && f.due() > 0 {
			all = append(all, f)
		}
	}
	slices.SortFunc(all, func(x, y *offer) int { return cmp.Compare(x.turn, y.turn) })
	hasGap := map[int64]bool{} // by the rank of the price, whose sign is the side
	for _, f := range all {
		if queue := rank(f.side, f.price); f == first || f.missing != nil || hasGap[queue] {
			hasGap[queue] = true
			queued = append(queued, f)
		}
	}
	return queued
}

// awaitEach is await for one offer after another.
func (p *player) awaitEach(ctx context.Context, offers []*offer, done func(*offer) bool) error {
	return p.await(ctx, func() bool {
		for len(offers) > 0 && p.hasRoom() && done(offers[0]) {
			offers = offers[1:]
		}
		return len(offers) == 0
	})
}
