package records

import (
	"context"
	"encoding/json"
	"io"
	"iter"
	"math"
	"net/url"
	"slices"
	"time"
)

const (
	// holdingsTimeout is how long another replica may take to say what it has.
	holdingsTimeout = 5 * time.Second
	// maxHoldings bounds its answer, bytes.
	maxHoldings = 16 << 20
)

// others is what the other replicas have. silent counts those that have not answered.
type others struct {
	answers []Holdings
	silent  int
}

// askOthers also notes, for a disk that is short, which entries are safe elsewhere.
func (k *Keeper) askOthers(ctx context.Context, peers iter.Seq[Peer]) (o others) {
	now := k.o.Now()
	k.mu.Lock()
	found := shortage{since: k.shortage.since, asked: now}
	k.mu.Unlock()
	for peer := range peers {
		h, err := askHoldings(ctx, peer)
		if err != nil {
			o.silent++
			continue
		}
		o.answers = append(o.answers, h)
		if h.Short {
			h.Own = nil
		}
		found.elsewhere = append(found.elsewhere, h.readable()...)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if !found.since.IsZero() && found.since.Equal(k.shortage.since) {
		k.shortage = found
	}
	return o
}

func askHoldings(ctx context.Context, peer Peer) (h Holdings, err error) {
	ctx, cancel := context.WithTimeout(ctx, holdingsTimeout)
	defer cancel()
	body, err := peer(ctx, url.Values{HoldingsKey: {"compare"}})
	if err != nil {
		return h, err
	}
	defer body.Close()
	err = json.NewDecoder(io.LimitReader(body, maxHoldings)).Decode(&h)
	return h, err
}

// allLack reports whether no other replica has an entry, not even in an archive that is missing.
func (o others) allLack(entry uint64) bool {
	return o.silent == 0 && !slices.ContainsFunc(o.answers, func(h Holdings) bool {
		return covers(slices.Concat(h.Own, h.Moved), entry, entry)
	})
}

func (o others) anyRemoved(entry uint64) bool {
	return slices.ContainsFunc(o.answers, func(h Holdings) bool { return covers(h.Removed, entry, entry) })
}

// archivedFrom returns the entry from which on a replica should have days of any age. If it has an
// archive, those are the days that any other replica has moved. Otherwise they are the days that
// all others have moved, because a venue may have its archive at only one replica.
func (o others) archivedFrom(s *survey) uint64 {
	var firsts []uint64
	for _, h := range o.answers {
		h.Own = nil
		first := uint64(math.MaxUint64)
		for _, e := range h.readable() {
			first = min(first, e.First)
		}
		firsts = append(firsts, first)
	}
	switch {
	case len(firsts) == 0:
		return math.MaxUint64
	case len(s.scope.Archives) > 0:
		return slices.Min(firsts)
	}
	return slices.Max(firsts)
}
