package server

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"iter"
	"net/http"
	"path/filepath"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/internal/disk"
	"exchange/internal/replicaapi"
	"exchange/internal/state"
	"exchange/internal/store/archive"
	"exchange/marketdata/feed"

	"github.com/valyala/fasthttp"
)

const (
	// archiveTimeout bounds the wait for the first block of a replica, archiveAnswer all bytes.
	archiveTimeout = 2 * time.Second
	archiveAnswer  = 64 << 20
)

// openArchive keeps reports and feed messages beyond memory, if this replica has a journal.
func (r *Replica) openArchive(servedFeed func() *feed.Store) {
	dir, messages := r.cfg.JournalDir(), r.outbox.Reports
	if dir == "" || r.cfg.Journal.ArchiveBytes == 0 {
		return
	}
	r.archive = archive.New(archive.Options{
		Dir: filepath.Join(dir, config.ArchiveDir), Peers: archivePeers(r.cfg), GiveWay: r.clientsMove,
		Sources: func() []archive.Source {
			all := messages.Sources()
			if store := servedFeed(); store.Fill() >= 0.25 || store.Next() > state.SnapshotMessages { // a shorter feed needs no disk
				all = append(all, state.ArchivedFeed{Store: store, Archive: r.archive})
			}
			return all
		},
		MaxBytes: func() int64 {
			most := int64(r.cfg.Journal.ArchiveBytes)
			if free, _, err := disk.Space(dir); err == nil {
				most = min(most, int64(free)) // the journal must not find the disk full
			}
			return most
		},
		Warn: func(err error) {
			r.log.Warn().Err(err).
				Msg("older reports or feed messages may be missing here: check the journal's disk and journal.archive_bytes")
		},
	})
	messages.UseArchive(r.archive)
}

// archivePeers asks the other members' archives.
func archivePeers(cfg *config.Config) iter.Seq[archive.Peer] {
	client := replicaapi.NewClient(replicaapi.MemberOptions(cfg))
	return eachOther(cfg, func(m config.Member) archive.Peer {
		return func(series string, before, count uint64) ([]byte, error) {
			path := fmt.Sprintf("%s?stream=%s&before=%d&count=%d", replicaapi.ArchivePath, series, before, count)
			ctx, cancel := context.WithCancel(context.Background())
			defer cancel()
			late := time.AfterFunc(archiveTimeout, cancel)
			body, err := client.Download(ctx, cfg.Inner(m), path)
			late.Stop()
			if err != nil {
				return nil, fmt.Errorf("replica %d: %w", m.ID, err)
			}
			defer body.Close()
			return io.ReadAll(http.MaxBytesReader(nil, body, archiveAnswer))
		}
	})
}

// archivedBlocks answers what archivePeers asks.
func (r *Replica) archivedBlocks(q *fasthttp.Args) (io.WriterTo, error) {
	if r.archive == nil {
		return nil, fmt.Errorf("%w: this replica has no archive", replica.ErrGone)
	}
	before, count := uint64(q.GetUintOrZero("before")), uint64(q.GetUintOrZero("count"))
	blocks, err := r.archive.Answer(string(q.Peek("stream")), before, count)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", replica.ErrGone, err)
	}
	return bytes.NewReader(blocks), nil
}

// archiveFeed lets a session of the feed read its older messages from the archive.
func (r *Replica) archiveFeed(store *feed.Store) {
	if r.archive != nil {
		store.UseArchive(state.ArchivedFeed{Store: store, Archive: r.archive})
	}
}
