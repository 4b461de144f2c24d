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

// A replica answers another one that fills a gap (fetch.go) with a line of JSON (offer), the base,
// and one segment with the entries. The part may be in its archive.

// offer comes first in an answer.
type offer struct {
	Note        note  `json:"note"`
	MarketBytes int64 `json:"market_bytes"`
	Bytes       int64 `json:"bytes"` // of everything, roughly
}

// maxOffer bounds its line, bytes.
const maxOffer = 1 << 20

// ErrNoPart is the answer of a replica that cannot fill a gap.
var ErrNoPart = errors.New("the records here do not have these entries")

// Peer asks another replica for what its Keeper.Answer gives to the query.
type Peer func(ctx context.Context, query url.Values) (io.ReadCloser, error)

// Answer returns the part or the Holdings that another replica asks for. The error may wrap
// ErrNoPart.
func (k *Keeper) Answer(ctx context.Context, query url.Values) (io.WriterTo, error) {
	if query.Has(HoldingsKey) {
		h, err := k.Holdings()
		text, _ := json.Marshal(h) // encoding this type cannot fail
		return bytes.NewReader(text), err
	}
	before, err := strconv.ParseUint(query.Get("before"), 10, 64)
	if err != nil {
		return nil, fmt.Errorf("%w: before: give the index of an entry", ErrNoPart)
	}
	s, err := beginSurvey(k.o.JournalDir)
	open := newest(s.parts)
	s.finish()
	// A damaged part is the last choice: the journal or another part may have the damaged entries.
	for _, p := range slices.Backward(append(s.parts, s.sound()...)) {
		sameDay := p.Session == query.Get("session")
		inJournal := sameDay && p == open // the entries since the last snapshot
		if p.unreadable == nil && p.First < before && (before-1 <= p.Last || inJournal) {
			if sameDay {
				p.Last, p.Ends = before-1, false
			}
			return &answer{ctx, k.o.JournalDir, p}, nil
		}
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
	r, err := Open([]string{a.journalDir}, Options{}) // the journal may have the last entries
	if err != nil {
		return err
	}
	o, market := offer{Note: p.note, Bytes: p.bytes}, io.Reader(nil)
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

// An answer leaves the network, the disk and the processor to the log: it takes 50 MB/s at most.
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
