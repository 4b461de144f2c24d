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

// Statements list each participant's changes of balances, fills and ended orders. Package ledger
// derives files for them from the daily files of orders and trades (package records). This file
// connects package ledger with the replica.

const (
	// needEvery is the shortest time between two checks whether the market has begun to need
	// statements (see hasStatements).
	needEvery = 5 * time.Second
	// Statement rows that are not on disk yet are kept in memory. Their limit is the size of the
	// market's tables divided by memtableShare, but at least leastMemtable bytes. So a replica with
	// low limits stays small.
	memtableShare, leastMemtable = 8, 8 << 20
	// demoMemtable is that limit in a demo.
	demoMemtable = 2 << 20
)

// Ledger returns the reader of statements, which operators' requests and REST requests share.
func (o operated) Ledger() *ledger.Reader { return o.r.ledger }

// newLedgerReader returns a reader that gets statements from this replica's own daily files of
// orders and trades. Without a journal, the reader has no source.
func (r *Replica) newLedgerReader() *ledger.Reader {
	dir := r.cfg.JournalDir()
	if dir == "" {
		return ledger.NewReader(nil)
	}
	var asked time.Time
	tables := book.Memory(r.cfg.Limits.Orders, r.cfg.Limits.ClientIDs)
	memtable := int(min(max(tables/memtableShare, leastMemtable), math.MaxInt32))
	if r.cfg.InDemo() {
		memtable = demoMemtable
	}
	return ledger.NewReader(&ledger.Source{
		JournalDir:    dir,
		MemtableBytes: memtable,
		Open: func() (*records.Reader, error) {
			return records.Open([]string{dir}, records.Options{Limits: new(r.cfg.BookLimits())})
		},
		Journal: func(after uint64) (*journal.Reader, error) { return r.loop.ReadJournal(after) },
		Lasting: func() uint64 { return r.loop.Lasting() },
		Keeper:  func() *records.Keeper { return r.records.keeper },
		Needed: func() (needed bool) {
			if time.Since(asked) >= needEvery {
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

// hasStatements reports whether a market needs statements, because it has had funds or has a web
// session.
func hasStatements(m *book.Market) bool {
	for number := 1; number <= m.NumSessions(); number++ {
		if m.Session(uint16(number)).Protocol == book.Web {
			return true
		}
	}
	return book.AccountsOf(m).InUse()
}

// makeStatements starts a goroutine that keeps the files for statements up to date. The returned
// function stops it.
func (r *Replica) makeStatements() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var maker sync.WaitGroup
	maker.Go(func() { r.ledger.Run(ctx) })
	return func() {
		cancel()
		maker.Wait()
	}
}

// ledgerJumps lists the commands at which ids skip ahead, because the cluster continued there after
// a possible loss of entries, as in a restore.
func (k *keptRecords) ledgerJumps() []ledger.Jump {
	if jumps := k.jumps.Load(); jumps != nil {
		return *jumps
	}
	return nil
}
