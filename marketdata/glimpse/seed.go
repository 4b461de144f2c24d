package glimpse

import "exchange/marketdata/depth"

// seed is the result of a request for another replica's books (KeeperConfig.Seed).
type seed struct {
	books *depth.Builder
	next  uint64
	err   error
}

// askForSeed starts a request for another replica's books, unless one is in progress. The Keeper
// refuses its clients meanwhile, and does not make them wait, because a client may be another
// replica that lacks the books too.
func (k *Keeper) askForSeed() {
	if k.config.Seed == nil || k.seeding {
		return
	}
	k.seeding = true
	k.wg.Go(func() {
		books, next, err := k.config.Seed(k.ctx)
		k.seeds <- seed{books, next, err}
	})
}

// takeSeed switches to another replica's books, if they are ahead of the Keeper's own.
func (k *Keeper) takeSeed(s seed) {
	k.seeding = false
	if s.err == nil && s.next > k.reader.Number() {
		k.books, k.reader, k.shortLived.end = s.books, k.store.NewArchiveReader(s.next), 0
		k.next.Store(s.next)
	}
}
