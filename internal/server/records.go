package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/url"
	"sync/atomic"
	"time"

	"exchange/book"
	"exchange/consensus/replica"
	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/disk"
	"exchange/internal/ledger"
	"exchange/internal/records"
	"exchange/internal/replicaapi"

	"github.com/valyala/fasthttp"
)

const (
	// trimEvery is how often the records' age and size are looked at.
	trimEvery = 5 * time.Second
	// fillAtLatest bounds the pause between two tries to fill a gap, which doubles from trimEvery.
	fillAtLatest = 5 * time.Minute
)

// keptRecords connects package records with the replica.
type keptRecords struct {
	keeper    *records.Keeper // nil: none are kept
	histories atomic.Pointer[[]records.History]
	jumps     atomic.Pointer[[]ledger.Jump]
	// wanted ends the pause before the next try to fill the gaps.
	wanted chan struct{}
}

// openRecords lets the journal pass its entries on to the records.
func (r *Replica) openRecords(on *replica.Config) {
	if !r.cfg.KeepsRecords() {
		return
	}
	dir, settings, venue := r.cfg.JournalDir(), r.cfg.Records, records.VenueOf(r.cfg)
	venue.Histories = r.records.allHistories
	r.records.wanted = make(chan struct{}, 1)
	r.records.keeper = records.NewKeeper(records.KeeperOptions{
		JournalDir: dir, Venue: venue, SetAside: r.setAside,
		Policy: records.Policy{Days: settings.Days, MaxBytes: int64(settings.MaxBytes), KeepFree: int64(settings.KeepFreeBytes)},
		Now:    r.timeOfRecords,
		Free: func() int64 {
			if free, _, err := disk.Space(dir); err == nil {
				return int64(free)
			}
			return math.MaxInt64 / 2 // this system does not tell
		},
		Warn: func(warning string) { r.log.Warn().Msg(warning) },
		Removed: func(p records.Removal) {
			r.log.Warn().Str("session", p.Session).Str("folder", p.Folder).Uint64("first_entry", p.First).
				Uint64("last_entry", p.Last).Int64("bytes", p.Bytes).Str("by", p.Why).Msg("daily records are removed")
			r.ledger.Review()
		},
	})
	on.Keeper = r.records.keeper
}

// watchRecords removes old days and fills gaps, until the returned function is called.
func (r *Replica) watchRecords() (stop func()) {
	k := r.records.keeper
	if k == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	trimmed, filled := make(chan struct{}), make(chan struct{})
	// every calls do as soon as the replica has a state, and then after the pause that it returns.
	every := func(ended, wanted chan struct{}, do func() time.Duration) {
		defer close(ended)
		for pause := time.Second; ; {
			select {
			case <-ctx.Done():
				return
			case <-time.After(pause):
			case <-wanted:
			}
			if r.loop.Status().State && !r.loop.Stopping() {
				pause = do()
			}
		}
	}
	go every(trimmed, nil, func() time.Duration {
		k.Trim()
		return trimEvery
	})
	pause := trimEvery
	go every(filled, r.records.wanted, func() time.Duration {
		err := k.Fill(ctx, recordsPeers(r.cfg), r.recordsFilled)
		pause = min(2*pause, fillAtLatest)
		if err == nil {
			pause = trimEvery
		} else {
			r.log.Debug().Err(err).Msg("a gap in the daily records is not filled yet")
		}
		return pause
	})
	return func() {
		cancel()
		<-trimmed
		<-filled
	}
}

func (r *Replica) recordsFilled(session string, first, last uint64) {
	r.log.Info().Str("session", session).Uint64("first_entry", first).Uint64("last_entry", last).
		Msg("a gap in the daily records was filled from another replica")
	r.ledger.Review()
}

func recordsPeers(c *config.Config) (all []records.Peer) {
	client := replicaapi.NewClient(replicaapi.MemberOptions(c))
	for _, m := range c.Others() {
		all = append(all, func(ctx context.Context, query url.Values) (io.ReadCloser, error) {
			body, err := client.Download(ctx, c.Inner(m), replicaapi.RecordsPath+"?"+query.Encode())
			if err != nil {
				return nil, fmt.Errorf("replica %d: %w", m.ID, err)
			}
			return body, nil
		})
	}
	return all
}

// recordsPart answers what recordsPeers ask.
func (r *Replica) recordsPart(q *fasthttp.Args) (io.WriterTo, error) {
	if r.records.keeper == nil {
		return nil, fmt.Errorf("%w: this replica keeps no daily records", replica.ErrGone)
	}
	query, err := url.ParseQuery(q.String())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", replica.ErrRequest, err)
	}
	if query.Has(holdingsKey) {
		return r.answerHoldings()
	}
	part, err := r.records.keeper.Answer(context.Background(), query)
	if errors.Is(err, records.ErrNoPart) {
		err = fmt.Errorf("%w: %w", replica.ErrGone, err)
	}
	return part, err
}

// status is nil if no records are kept.
func (k *keptRecords) status() *records.Status {
	if k.keeper == nil {
		return nil
	}
	return new(k.keeper.Status())
}

// ReplayDay reads this replica's own records.
func (o operated) ReplayDay(session string, visit func(*book.Market, []book.Event)) error {
	cfg := o.r.cfg
	if cfg.JournalDir() == "" {
		return fmt.Errorf("with durability %s there is no journal", cfg.Durability)
	}
	reader, err := records.Open([]string{cfg.JournalDir()}, records.Options{Limits: new(cfg.BookLimits())})
	if err != nil {
		return err
	}
	result, err := reader.Replay(context.Background(), records.Span{Session: session},
		records.Visitor{Step: func(s *records.Step) error {
			visit(s.Market, s.Events)
			if o.r.loop.Stopping() {
				return admin.ErrStopping
			}
			return nil
		}})
	if err == nil && len(result.Missing) > 0 {
		err = fmt.Errorf("replica %d: %v. Let a replica with the whole day lead: exchange admin switchover", cfg.ID, result.Missing[0])
	}
	return err
}

// allHistories lists the restores and recoveries that the cluster has continued from.
func (k *keptRecords) allHistories() []records.History {
	if marks := k.histories.Load(); marks != nil {
		return *marks
	}
	return nil
}
