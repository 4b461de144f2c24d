package glimpse

import (
	"context"
	"time"

	"exchange/marketdata/depth"
)

// When the store has dropped messages that the books lack, there are two ways on: another replica's
// books, and the whole feed from the archive. The first is faster, but after a restart of all
// replicas none has books. So the Keeper begins both, and takes what comes first.

const (
	// seedAgain is the pause after a seed could not be had.
	seedAgain = 200 * time.Millisecond
	// replayAgain is how soon the archive is read again after a part of it could not be read.
	replayAgain = time.Minute
)

// seeding is a call of KeeperConfig.Seed. Its results may be read when done is closed.
type seeding struct {
	cancel context.CancelFunc
	done   chan struct{}
	books  *depth.Builder
	next   uint64
	err    error
}

// seed gets books to go on from, and tells whether it did.
func (k *Keeper) seed() bool {
	k.beginSeeding()
	for !k.beginReplay() {
		if k.seeding == nil || k.ctx.Err() != nil {
			return false
		}
		select {
		case <-k.seeding.done:
			k.takeSeed()
			if k.books != nil {
				return true
			}
			select {
			case <-time.After(seedAgain):
			case <-k.ctx.Done():
			}
		case <-time.After(seedAgain): // the archive may have got the feed's beginning
		}
	}
	return true
}

// beginReplay begins with empty books if the archive has the feed from its first message.
func (k *Keeper) beginReplay() bool {
	if time.Since(k.replayed) < replayAgain || k.store.FirstAvailable() > 1 {
		return false
	}
	k.books, k.reader, k.replayed = depth.NewBuilder(), k.store.NewArchiveReader(1), time.Now()
	return true
}

func (k *Keeper) beginSeeding() {
	if k.config.Seed == nil || k.seeding != nil {
		return
	}
	ctx, cancel := context.WithCancel(k.ctx)
	s := &seeding{cancel: cancel, done: make(chan struct{})}
	k.seeding = s
	k.wg.Go(func() {
		defer close(s.done)
		s.books, s.next, s.err = k.config.Seed(ctx)
	})
}

// takeSeed goes on from another replica's books if they have come, the store goes on from there,
// and the replay is not further.
func (k *Keeper) takeSeed() {
	s := k.seeding
	if s == nil {
		return
	}
	select {
	case <-s.done:
	default:
		return
	}
	k.endSeeding()
	if s.err == nil && s.next >= k.store.First() && (k.books == nil || s.next > k.reader.Number()) {
		k.books, k.reader, k.fleeting.end = s.books, k.store.NewArchiveReader(s.next), 0
	}
}

func (k *Keeper) endSeeding() {
	if k.seeding != nil {
		k.seeding.cancel()
		k.seeding = nil
	}
}
