package records

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strconv"
	"time"

	"exchange/consensus/journal"
)

// This file sends a part to another replica that is filling a gap (fetch.go). The answer consists
// of a line of JSON (offer), the base snapshot, and one segment with the entries. The part may come
// from the sender's archive.

// An offer is the first line of the answer to a request for a part. It describes the data that
// follows.
type offer struct {
	Manifest    manifest `json:"note"`
	MarketBytes int64    `json:"market_bytes"`
	// Bytes is the approximate size of the whole part.
	Bytes int64 `json:"bytes"`
}

// maxOffer is the largest accepted size of an offer, in bytes of JSON.
const maxOffer = 1 << 20

// ErrNoPart means that this replica's records do not have the entries that another replica asks
// for.
var ErrNoPart = errors.New("the records here do not have these entries")

// ErrNotFiled is an ErrNoPart for entries that the records will get with the next snapshot.
var ErrNotFiled = fmt.Errorf("%w yet; wait for this replica's next snapshot", ErrNoPart)

// A Peer sends a query to another replica's Keeper.Answer, and returns the answer.
type Peer func(ctx context.Context, query url.Values) (io.ReadCloser, error)

// Answer returns the part or the Holdings that another replica asks for. The error may wrap
// ErrNoPart.
func (k *Keeper) Answer(ctx context.Context, query url.Values) (io.WriterTo, error) {
	if query.Has(HoldingsKey) {
		h, err := k.Holdings()
		// Encoding this type cannot fail.
		text, _ := json.Marshal(h)
		return bytes.NewReader(text), err
	}
	before, err := strconv.ParseUint(query.Get("before"), 10, 64)
	if err != nil {
		return nil, fmt.Errorf("%w: before: give the index of an entry", ErrNoPart)
	}
	s, err := beginInventory(k.o.JournalDir)
	open := newest(s.parts)
	s.finish()
	// The loop tries the intact parts first. A damaged part is still worth trying, because the
	// journal or another part may have a copy of its damaged entries.
	for _, p := range slices.Backward(append(s.parts, s.intact()...)) {
		sameDay := p.Session == query.Get("session")
		// The journal continues the newest part, so later entries of that day can be sent too.
		inJournal := sameDay && p == open
		if p.unreadable == nil && p.First < before && (before-1 <= p.Last || inJournal) {
			if sameDay {
				p.Last, p.Ends = before-1, false
			}
			return &answer{ctx, k.o.JournalDir, p}, nil
		}
	}
	if err == nil && (open == nil || open.Last < before-1) {
		err = ErrNotFiled
	}
	return nil, cmp.Or(err, ErrNoPart)
}

type answer struct {
	ctx        context.Context
	journalDir string
	part       *part
}

func (a *answer) WriteTo(to io.Writer) (int64, error) {
	w := &pacedWriter{w: to}
	err := a.write(w)
	return w.written, err
}

func (a *answer) write(w io.Writer) error {
	p := a.part
	// A Reader also finds the newest entries, which may be only in the journal.
	r, err := Open([]string{a.journalDir}, Options{})
	if err != nil {
		return err
	}
	o, market := offer{Manifest: p.manifest, Bytes: p.bytes}, io.Reader(nil)
	if open := p.base().open; open != nil {
		file, size, err := open()
		if err != nil {
			return err
		}
		defer file.Close()
		market, o.MarketBytes = file, size
	}
	if err = json.NewEncoder(w).Encode(o); err == nil && market != nil {
		_, err = io.Copy(w, market)
	}
	if err != nil {
		return err
	}
	segment, err := journal.NewSegmentWriter(w, p.Base)
	if err != nil {
		return err
	}
	c := cursor{at: p.Base, exact: true}
	if err = r.follow(a.ctx, &c, p.Last, func(e *journal.Record) error { return segment.Append(*e) }); err == nil && c.at.Index < p.Last {
		err = cmp.Or(c.failure, ErrNoPart)
	}
	return err
}

// A pacedWriter sleeps for answerPause after every bytesPerPause bytes. That limits an answer to
// about 50 MB/s, and leaves the network, the disk and the processor free for replication.
const (
	bytesPerPause = 1 << 19
	answerPause   = 10 * time.Millisecond
)

type pacedWriter struct {
	w       io.Writer
	written int64
}

func (p *pacedWriter) Write(b []byte) (int, error) {
	n, err := p.w.Write(b)
	p.written += int64(n)
	if p.written/bytesPerPause > (p.written-int64(n))/bytesPerPause {
		time.Sleep(answerPause)
	}
	return n, err
}
