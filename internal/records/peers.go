package records

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"exchange/consensus/journal"
	"exchange/internal/disk"
)

// A replica that took the state of another one has a gap before the part that it began then. It
// fills the gap from its end, one part at a time:
//
//  1. It asks another replica for the part before that one. The answer is a line of JSON (offer),
//     the base, and one segment with the entries.
//  2. It checks that the entries lead to its own. That is its only reason to trust them.
//  3. Its older parts of the same day go, if the new part has all their entries. They are set
//     aside if the new part has other entries.
//  4. What is left of the gap is noted in the new part.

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

// Answer returns the part that another replica asks for. The error may wrap ErrNoPart.
func (k *Keeper) Answer(ctx context.Context, query url.Values) (io.WriterTo, error) {
	before, err := strconv.ParseUint(query.Get("before"), 10, 64)
	if err != nil {
		return nil, fmt.Errorf("%w: before: give the index of an entry", ErrNoPart)
	}
	parts, err := findParts(k.dir())
	for _, p := range slices.Backward(parts) {
		sameDay := p.Session == query.Get("session")
		inJournal := sameDay && p == newest(parts) // the entries since the last snapshot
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

// Fill fills the gaps as far as the peers have the entries. filled is told of each new part. The
// error says why a gap remains; nil: none does. One goroutine at a time calls it.
func (k *Keeper) Fill(ctx context.Context, peers iter.Seq[Peer], filled func(session string, first, last uint64)) (remains error) {
	for below := ^uint64(0); ctx.Err() == nil; {
		parts, err := findParts(k.dir())
		parts = slices.DeleteFunc(parts, func(p *part) bool { return p.Lacks == nil || p.First >= below })
		if err != nil || len(parts) == 0 {
			return errors.Join(remains, err)
		}
		next, failed := parts[len(parts)-1], error(nil)
		below = next.First
		for peer := range peers {
			p, err := k.fetch(ctx, peer, next)
			failed = errors.Join(failed, err)
			if err == nil {
				filled(p.name(), p.First, p.Last)
				failed = nil
				k.Trim()
				break
			}
		}
		remains = errors.Join(remains, failed)
	}
	return ctx.Err()
}

// fetch gets the part before another one.
func (k *Keeper) fetch(ctx context.Context, peer Peer, next *part) (*part, error) {
	body, err := peer(ctx, url.Values{"before": {strconv.FormatUint(next.First, 10)}, "session": {next.Session}})
	if err != nil {
		return nil, err
	}
	defer body.Close()
	from := bufio.NewReaderSize(body, maxOffer)
	var o offer
	line, err := from.ReadSlice('\n')
	if err == nil {
		err = json.Unmarshal(line, &o)
	}
	if err != nil {
		return nil, fmt.Errorf("the answer has no offer: %w", err)
	}
	if o.Note.Last == next.Base.Index {
		o.Note.Until = next.BaseTime
	}
	status := k.Status()
	room := status.RoomBytes/100*warnPercent - status.Bytes
	if err := k.wants(&o, next, room); err != nil {
		return nil, err
	}
	p := &part{note: o.Note, dir: filepath.Join(k.dir(), "fetched"+newSuffix)}
	p.Warned = time.Time{}
	defer os.RemoveAll(p.dir)
	if err := p.receive(io.LimitReader(from, room), o.MarketBytes, next); err != nil {
		return nil, err
	}
	if err := p.verify(&meter{ctx: ctx}); err != nil {
		return nil, fmt.Errorf("the other replica's entries do not lead to entry %d here: %w", p.Last, err)
	}
	return p, k.locked(func() error { return k.filing(nil).adopt(p, next.dir) })
}

func (k *Keeper) wants(o *offer, next *part, room int64) error {
	switch n := &o.Note; {
	case n.Format != noteFormat || n.First >= next.First || n.Last+1 < next.First || n.Base.Index >= n.First:
		return errors.New("the offer is not of the part that was asked for")
	case k.o.Now().Sub(n.Until) > time.Duration(k.o.Days)*oneDay:
		return fmt.Errorf("day %s is older than records.days", n.Session)
	case o.Bytes > room:
		return fmt.Errorf("the records have no room for %s of day %s", Size(o.Bytes), n.Session)
	}
	return nil
}

// receive writes the part's files. Its End is taken from the part behind it.
func (p *part) receive(from io.Reader, marketBytes int64, next *part) (err error) {
	p.End, err = next.positionAt(p.Last)
	if err != nil {
		return err
	}
	if err = errors.Join(os.RemoveAll(p.dir), disk.MakeDir(p.dir)); err == nil && p.Base.Index > 0 {
		sent := p.MarketCRC
		err = p.writeMarket(from, marketBytes)
		p.MarketCRC = sent
	}
	if err != nil {
		return err
	}
	p.files = []segmentFile{{segmentName(p.Base.Index, p.Last), p.Base.Index, p.Last}}
	_, err = create(filepath.Join(p.dir, p.files[0].name), func(w io.Writer) error {
		_, err := io.Copy(w, from)
		return err
	})
	return err
}

// adopt is steps 3 and 4.
func (f *filing) adopt(p *part, nextDir string) error {
	parts, err := findParts(f.dir())
	i := slices.IndexFunc(parts, func(other *part) bool { return other.dir == nextDir && other.Lacks != nil })
	if err != nil || i < 0 {
		return cmp.Or(err, fmt.Errorf("%s has left the records meanwhile", nextDir))
	}
	next, sameDay := parts[i], parts[i]
	rest := *next.Lacks
	var contained, contradicted []*part
	for _, own := range slices.Backward(parts[:i]) {
		if own.unreadable != nil || own.Session != p.Session {
			continue
		}
		sameDay = own
		at, err := p.positionAt(own.End.Index)
		if err == nil && at != own.End {
			contradicted, rest.First = append(contradicted, own), min(rest.First, own.First)
		} else if own.First >= p.First {
			contained = append(contained, own)
		} else {
			continue
		}
		if own.Lacks != nil {
			rest = *own.Lacks
		}
	}
	p.Lacks = nil
	if rest.First < p.First {
		rest.Last, rest.To = p.First-1, p.BaseTime
		p.Lacks = &rest
	}
	err = p.writeNote()
	for _, own := range contradicted {
		err = errors.Join(err, f.setPartAside(own, fmt.Sprintf("the other replicas have another entry %d", own.End.Index)))
	}
	for _, own := range contained {
		if err == nil {
			err = removePart(own)
		}
	}
	if err == nil {
		err = f.install(p, filepath.Join(f.folderOf(p.stretch, sameDay), partName(p.Base.Index)))
	}
	if err != nil {
		return err
	}
	next.Lacks = nil
	return next.writeNote()
}
