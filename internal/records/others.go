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
	// holdingsTimeout is how long another replica may take to send its Holdings.
	holdingsTimeout = 5 * time.Second
	// maxHoldings is the largest accepted size of another replica's Holdings, in bytes of JSON.
	maxHoldings = 16 << 20
)

// The type others has the Holdings that the other replicas have sent. Its field silent counts the
// replicas that have not answered.
type others struct {
	answers []Holdings
	silent  int
}

// askOthers asks all other replicas for their Holdings. If this replica's disk is short of space,
// askOthers also remembers which entries are safe elsewhere, so that Trim can remove those.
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
		found.elsewhere = append(found.elsewhere, h.readable())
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

// allLack reports whether all other replicas have answered, and none of them has the given entry.
// An unmounted archive may come back, so its entries count as present.
func (o others) allLack(entry uint64) bool {
	return o.silent == 0 && !slices.ContainsFunc(o.answers, func(h Holdings) bool {
		return covers(slices.Concat(h.Own, h.Moved), entry, entry)
	})
}

func (o others) anyRemoved(entry uint64) bool {
	return slices.ContainsFunc(o.answers, func(h Holdings) bool { return covers(h.Removed, entry, entry) })
}

// archivedFrom returns the first entry that this replica should have regardless of its age, because
// other replicas keep it in their archives. A replica with an archive should have the days that any
// other replica has moved. A replica without one needs only the days that all others have moved,
// because a venue may keep an archive at just one replica.
func (o others) archivedFrom(s *inventory) uint64 {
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
