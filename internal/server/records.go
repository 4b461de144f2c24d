package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"net/url"
	"strings"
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
	// trimEvery is how often the daily records, the archive of each day's log entries, are checked
	// for days that must be removed because of their age or size.
	trimEvery = 5 * time.Second
	// longestFillPause bounds the pause between two attempts to fetch entries that are missing
	// from the daily records. The pause starts at trimEvery, and doubles after each failure.
	longestFillPause = 20 * time.Second
	// recordsRest is how many times longer than a check or a failed attempt the next pause is at
	// least, so that large records do not keep a disk or the network busy.
	recordsRest = 5
	// A demo that needs only its recent history keeps disposableBytes of daily records, but at
	// least those of the last disposableAfter.
	disposableBytes, disposableAfter = 32 << 20, time.Hour
)

// keptRecords has the replica's state for its daily records, the archive of each day's log entries
// (package records).
type keptRecords struct {
	keeper    *records.Keeper // nil if the replica keeps no daily records
	histories atomic.Pointer[[]records.History]
	jumps     atomic.Pointer[[]ledger.Jump]
	// A send on the channel wanted starts the next attempt to fetch missing entries immediately.
	wanted chan struct{}
}

// openRecords creates the keeper of the daily records, if the configuration asks for them. It sets
// on.Keeper, so that the journal passes its entries to the keeper.
func (r *Replica) openRecords(on *replica.Config) {
	if !r.cfg.KeepsRecords() {
		return
	}
	dir, settings, venue := r.cfg.JournalDir(), r.cfg.Records, records.VenueOf(r.cfg)
	venue.Histories = r.records.allHistories
	r.records.wanted = make(chan struct{}, 1)
	policy := records.Policy{Days: settings.Days, MaxBytes: int64(settings.MaxBytes),
		KeepFree: int64(settings.KeepFreeBytes)}
	if settings.Disposable {
		policy.MaxBytes, policy.DisposableAfter = disposableBytes, disposableAfter
	}
	r.records.keeper = records.NewKeeper(records.KeeperOptions{
		JournalDir: dir, Venue: venue, SetAside: r.setAside, Policy: policy,
		Now: r.timeOfRecords,
		Free: func() int64 {
			if free, _, err := disk.Space(dir); err == nil {
				return int64(free)
			}
			return math.MaxInt64 / 2 // the free space is unknown, so assume that it is enough
		},
		Warn: func(warning string) { r.log.Warn().Msg(warning) },
		Removed: func(p records.Removal) {
			r.log.Warn().Str("session", p.Session).Str("folder", p.Folder).Uint64("first_entry", p.First).
				Uint64("last_entry", p.Last).Int64("bytes", p.Bytes).Str("by", p.Why).Msg("daily records are removed")
			r.ledger.Reconcile()
		},
		Changed: func() {
			r.ledger.Reconcile()
			r.records.fillNow()
		},
	})
	on.Keeper = r.records.keeper
}

// fillNow starts the next attempt to fetch missing entries immediately.
func (k *keptRecords) fillNow() {
	select {
	case k.wanted <- struct{}{}:
	default:
	}
}

// watchRecords starts three goroutines, if the replica keeps daily records (package records). They
// remove old days, look for damage, and fetch missing entries from other replicas. The returned
// function stops them, and waits for them.
func (r *Replica) watchRecords() (stop func()) {
	k := r.records.keeper
	if k == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	trimmed, scrubbed, filled := make(chan struct{}), make(chan struct{}), make(chan struct{})
	// The function "every" calls its argument "do" repeatedly, but only while the replica has
	// loaded the replicated state. Each call returns the pause before the next call. A value on the
	// channel wanted ends the pause early.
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
	go every(scrubbed, nil, func() time.Duration {
		began := time.Now()
		if err := k.Scrub(ctx); err != nil && ctx.Err() == nil {
			r.log.Warn().Err(err).Msg("the daily records cannot be checked; check the journal's disk")
			return time.Minute
		}
		return min(max(trimEvery, recordsRest*time.Since(began)), time.Minute)
	})
	pause := trimEvery
	var warned time.Time
	go every(filled, r.records.wanted, func() time.Duration {
		began := time.Now()
		client := replicaapi.NewClient(replicaapi.MemberOptions(r.cfg))
		defer client.CloseIdleConnections()
		err := k.Fill(ctx, recordsPeers(r.cfg, client), r.recordsFilled)
		if err == nil || ctx.Err() != nil {
			pause = trimEvery
			return pause
		}
		if pause == longestFillPause && time.Since(warned) >= time.Hour {
			warned = time.Now()
			r.log.Warn().Err(err).Msg("a gap in the daily records is not filled yet")
		}
		pause = min(2*pause, longestFillPause)
		return min(max(pause, recordsRest*time.Since(began)), 5*time.Minute)
	})
	return func() {
		cancel()
		<-trimmed
		<-scrubbed
		<-filled
	}
}

func (r *Replica) recordsFilled(session string, first, last uint64) {
	r.log.Info().Str("session", session).Uint64("first_entry", first).Uint64("last_entry", last).
		Msg("a gap in the daily records was filled from another replica")
	r.ledger.Reconcile()
}

// recordsPeers returns, for each other member, a function that downloads from that member's daily
// records.
func recordsPeers(c *config.Config, client *replicaapi.Client) iter.Seq[records.Peer] {
	return eachSource(c, client, func(m config.Member) records.Peer {
		return func(ctx context.Context, query url.Values) (io.ReadCloser, error) {
			body, err := client.Download(ctx, c.Inner(m), replicaapi.RecordsPath+"?"+query.Encode())
			if err != nil {
				return nil, fmt.Errorf("replica %d: %w", m.ID, err)
			}
			return body, nil
		}
	})
}

// recordsPart answers another replica's request about the daily records. The request asks either
// for a part of the records (see recordsPeers), or for a list of the records that this replica has
// (see mayLeave).
func (r *Replica) recordsPart(q *fasthttp.Args) (io.WriterTo, error) {
	if r.records.keeper == nil && q.Has(records.HoldingsKey) {
		return strings.NewReader("{}"), nil
	}
	if r.records.keeper == nil {
		return nil, noRecordsError{errors.New("this replica keeps no daily records")}
	}
	query, err := url.ParseQuery(q.String())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", replica.ErrRequest, err)
	}
	if q.String() == records.HoldingsKey {
		r.records.fillNow() // mayLeave asks in this way, and a member's removal may wait for the days
	}
	part, err := r.records.keeper.Answer(context.Background(), query)
	if errors.Is(err, records.ErrNotFiled) {
		r.loop.RequestSnapshot() // The other replica refuses some REST lists until it has the entries.
	}
	if errors.Is(err, records.ErrNoPart) {
		err = noRecordsError{err}
	}
	return part, err
}

// A noRecordsError gets the HTTP status of replica.ErrGone. It lacks that error's advice to take a
// newer state, which fills no gap in the records.
type noRecordsError struct{ error }

func (noRecordsError) Is(target error) bool { return target == replica.ErrGone }

// lacksRoom reports whether the journal's disk is short of space that the replica cannot free.
func (k *keptRecords) lacksRoom() bool { return k.keeper != nil && k.keeper.LacksRoom() }

// status returns the status of the daily records, or nil if the replica keeps none.
func (k *keptRecords) status() *records.Status {
	if k.keeper == nil {
		return nil
	}
	return new(k.keeper.Status())
}

// ReplayDay replays the day of a feed session from this replica's daily records. It calls visit
// with the market and the events after each command.
func (o operated) ReplayDay(session string, visit func(*book.Market, []book.Event)) error {
	cfg := o.r.cfg
	if cfg.JournalDir() == "" {
		return fmt.Errorf("with durability %s there is no journal", cfg.Durability)
	}
	reader, err := records.Open([]string{cfg.JournalDir()}, records.Options{Limits: new(cfg.BookLimits())})
	if err != nil {
		return err
	}
	result, err := reader.ReplayGrowing(context.Background(), records.Span{Session: session},
		func(s *records.Step) error {
			visit(s.Market, s.Events)
			if o.r.loop.Stopping() {
				return admin.ErrStopping
			}
			return nil
		})
	if err == nil && len(result.Missing) > 0 {
		err = fmt.Errorf("replica %d: %v. Let a replica with the whole day lead: exchange admin switchover",
			cfg.ID, result.Missing[0])
	}
	return err
}

// allHistories lists the points at which the cluster has begun a new history of its log, by a
// restore, a forced recovery or a takeover.
func (k *keptRecords) allHistories() []records.History {
	if marks := k.histories.Load(); marks != nil {
		return *marks
	}
	return nil
}
