package server

import (
	"context"
	"math"
	"sync"
	"time"

	"exchange/book"
	"exchange/consensus/journal"
	"exchange/internal/ledger"
	"exchange/internal/records"
)

const (
	// needEvery is how often a market without funds and web sessions is asked whether it has any.
	needEvery = 5 * time.Second
	// The rows that are not written yet may take this part of what the market's tables may, so a
	// replica with low limits stays small.
	draftShare, leastDraft = 8, 8 << 20
)

// Ledger returns the reader that the operators share with REST.
func (o operated) Ledger() *ledger.Reader { return o.r.ledger }

// newLedgerReader returns a reader of the statements in this replica's own records.
func (r *Replica) newLedgerReader() *ledger.Reader {
	dir := r.cfg.JournalDir()
	if dir == "" {
		return ledger.NewReader(nil)
	}
	asked, tables := time.Now(), book.Memory(r.cfg.Limits.Orders, r.cfg.Limits.ClientIDs)
	return ledger.NewReader(&ledger.Source{
		JournalDir: dir,
		DraftBytes: int(min(max(tables/draftShare, leastDraft), math.MaxInt32)),
		Open: func() (*records.Reader, error) {
			return records.Open([]string{dir}, records.Options{Limits: new(r.cfg.BookLimits())})
		},
		Journal: func(after uint64) (*journal.Reader, error) { return r.loop.ReadJournal(after) },
		Lasting: func() uint64 { return r.loop.Lasting() },
		Needed: func() (needed bool) {
			if time.Since(asked) >= needEvery && r.loop.Lasting() != 0 {
				asked = time.Now()
				r.loop.Do(func() { needed = hasStatements(r.market) })
			}
			return needed
		},
		Warn: func(err error) {
			r.log.Warn().Err(err).Msg("the files for statements lack a part; it is made again from the records")
		},
	})
}

// hasStatements reports whether a market has had funds, or has a web session.
func hasStatements(m *book.Market) bool {
	for number := 1; number <= m.NumSessions(); number++ {
		if m.Session(uint16(number)).Protocol == book.Web {
			return true
		}
	}
	return book.AccountsOf(m).InUse()
}

// makeStatements keeps the files for statements up to date, until the returned function is called.
func (r *Replica) makeStatements() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var maker sync.WaitGroup
	maker.Go(func() { r.ledger.Run(ctx) })
	return func() {
		cancel()
		maker.Wait()
	}
}

// ledgerJumps lists where the ids of ledger rows jump.
func (k *keptRecords) ledgerJumps() []ledger.Jump {
	if jumps := k.jumps.Load(); jumps != nil {
		return *jumps
	}
	return nil
}
