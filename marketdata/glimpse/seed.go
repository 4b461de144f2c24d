package glimpse

import (
	"context"
	"time"

	"exchange/marketdata/depth"
)

// If the store has dropped messages that the books have not yet applied, the Keeper can recover in
// two ways. It can copy another replica's books, which are called a seed, or it can replay the
// whole feed from the archive. A seed is faster, but after a restart of all replicas no replica has
// books. So the Keeper starts both, and uses whichever finishes first.

const (
	// seedAgain is the pause between two attempts to get another replica's books, or to start a
	// replay of the feed's archive.
	seedAgain = 200 * time.Millisecond
	// replayAgain is the minimum time between the starts of two replays of the archive. A replay is
	// repeated if a part of the archive could not be read.
	replayAgain = time.Minute
)

// seeding is a request for another replica's books (KeeperConfig.Seed) that runs in the background.
// Its results are valid after the channel done is closed.
type seeding struct {
	cancel context.CancelFunc
	done   chan struct{}
	books  *depth.Builder
	next   uint64
	err    error
}

// seed gets new books after the old books were lost, and reports whether it succeeded. It sets
// k.books either to another replica's books, or to empty books for a replay of the feed's archive.
// It blocks while a request to another replica is in progress and no replay is possible.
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
		case <-time.After(seedAgain): // check again: the archive may now have the feed's beginning
		}
	}
	return true
}

// beginReplay starts again with empty books at feed number 1, and returns true. It returns false if
// that message is not available, or if the last replay began less than a minute ago (replayAgain).
func (k *Keeper) beginReplay() bool {
	if time.Since(k.replayed) < replayAgain || k.store.FirstAvailable() > 1 {
		return false
	}
	k.books = depth.NewBuilder()
	k.reader = k.store.NewArchiveReader(1)
	k.replayed = time.Now()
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

// takeSeed switches to another replica's books if the request for them has succeeded. It discards
// those books if the store has dropped the messages that follow them, or if the Keeper's own books
// have already reached the same feed number.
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
		k.books = s.books
		k.reader = k.store.NewArchiveReader(s.next)
		k.shortLived.end = 0
	}
}

func (k *Keeper) endSeeding() {
	if k.seeding != nil {
		k.seeding.cancel()
		k.seeding = nil
	}
}
