package records

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"exchange/internal/disk"
)

// A gap is filled from its end, one part at a time:
//
//  1. The replica asks another one for the part that has the gap's last entry (peers.go).
//  2. It chooses between its own disk and its archive.
//  3. It checks that the entries lead to its own. That is its only reason to trust them.
//  4. Its older parts of the same day go, if the new part has all their entries. Older parts with
//     other entries are set aside.

// fetch gets the last part of a gap.
func (k *Keeper) fetch(ctx context.Context, peer Peer, s *survey, g *lack) (*part, error) {
	body, err := peer(ctx, url.Values{"before": {strconv.FormatUint(g.Last+1, 10)}, "session": {g.session}})
	if err != nil {
		return nil, err
	}
	defer body.Close()
	from := bufio.NewReaderSize(body, maxOffer)
	o, err := readOffer(from, g)
	if err != nil {
		return nil, err
	}
	into, room, err := k.placeFor(o, s, g)
	if err != nil {
		return nil, err
	}
	p := &part{note: o.Note, dir: filepath.Join(into, "fetched"+newSuffix), moved: into != k.dir()}
	defer os.RemoveAll(p.dir)
	if p.End, err = s.positionIn(g.next, p.Last); err != nil {
		return nil, err
	}
	if err := p.receive(io.LimitReader(from, room), o.MarketBytes); err != nil {
		return nil, err
	}
	if err := p.verify(&meter{ctx: ctx}); err != nil {
		return nil, fmt.Errorf("the other replica's entries do not lead to entry %d here: %w", p.Last, err)
	}
	return p, k.locked(func() error { return k.filing(nil).adopt(p, s, g) })
}

// readOffer also takes out of the note what is only true of the other replica.
func readOffer(from *bufio.Reader, g *lack) (*offer, error) {
	o := new(offer)
	line, err := from.ReadSlice('\n')
	if err == nil {
		err = json.Unmarshal(line, o)
	}
	if err != nil {
		return nil, fmt.Errorf("the answer has no offer: %w", err)
	}
	n := &o.Note
	if n.Format != noteFormat || n.First > g.Last || n.Last < g.Last || n.Base.Index >= n.First {
		return nil, errors.New("the offer is not of the part that was asked for")
	}
	if n.Last == g.Last {
		n.Until = g.To
	}
	n.Warned, n.Lacks = time.Time{}, nil
	if g.next != nil && g.next.Lacks != nil && g.First < n.First {
		n.Lacks = &Gap{First: g.First, Last: n.First - 1, From: g.From, To: n.BaseTime, Why: g.next.Lacks.Why}
	}
	return o, nil
}

// placeFor is step 2. It returns a directory, and how many bytes may be written there.
func (k *Keeper) placeFor(o *offer, s *survey, g *lack) (dir string, room int64, err error) {
	room = k.roomToFetch(len(g.damaged) > 0 || g.next == nil)
	wasMoved := g.left.MovedTo != ""
	if o.Bytes > room {
		err = fmt.Errorf("the journal's disk has no room for %s of day %s", Size(o.Bytes), o.Note.Session)
	}
	if k.isOld(o.Note.Until) && g.next != nil && (wasMoved || g.leading && len(g.damaged) == 0) {
		err = fmt.Errorf("day %s is older than records.days, and this replica has no archive that it can write to", o.Note.Session)
	}
	archives := archivesOf(s.gone)
	if wasMoved {
		archives = []string{g.left.archive()}
	}
	if len(archives) > 0 && g.next != nil && (wasMoved || err != nil) {
		archive := archives[len(archives)-1]
		if !slices.Contains(s.missing, archive) && syscall.Access(archive, writable) == nil {
			return archive, math.MaxInt64, nil
		}
	}
	return k.dir(), room, err
}

// receive writes the part's files.
func (p *part) receive(from io.Reader, marketBytes int64) (err error) {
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
	if err != nil {
		return err
	}
	return p.writeNote()
}

// adopt is step 4. It reads the parts again, because they may have changed during the download.
func (f *filing) adopt(p *part, s *survey, g *lack) error {
	into := filepath.Dir(p.dir)
	parts, err := findParts(into)
	if err != nil {
		return err
	}
	next, err := s.stillFollows(p, g, parts)
	if err != nil {
		return err
	}
	folder := filepath.Join(into, filepath.Base(f.folderOf(p.stretch, nil)))
	var contained []*part
	for _, own := range parts {
		if own.isOfDay(p) && own.First <= p.Last+1 && own.reach()+1 >= g.First {
			folder = own.day()
		}
		if own.unreadable != nil || own.First > g.Last || p.moved {
			continue
		}
		if at, unknown := p.positionAt(own.End.Index); unknown == nil && at != own.End {
			err = errors.Join(err, f.setPartAside(own, fmt.Sprintf("the other replicas have another entry %d", own.End.Index)))
		} else if own.Session == p.Session && own.First >= p.First && own.End.Index <= p.Last {
			contained = append(contained, own)
		}
	}
	if err == nil {
		err = f.replace(p, filepath.Join(folder, partName(p.Base.Index)), contained)
	}
	if err != nil || next == nil || next.Lacks == nil || g.next.moved {
		return err
	}
	next.Lacks = nil
	return next.writeNote()
}

// stillFollows returns the part after a gap as it is now, or nil if the journal follows. It fails
// if a fetched part no longer leads there.
func (s *survey) stillFollows(p *part, g *lack, parts []*part) (next *part, err error) {
	if g.next != nil {
		if next, err = readPart(g.next.dir); err != nil {
			return nil, err
		}
	} else if open := newest(parts); open != nil && open.End.Index > p.Last {
		return nil, fmt.Errorf("%s has got more entries meanwhile", open.dir)
	}
	if at, err := s.positionIn(next, p.Last); err != nil || at != p.End {
		return nil, cmp.Or(err, fmt.Errorf("the cluster has given up entry %d meanwhile", p.Last))
	}
	return next, nil
}

// replace gives a fetched part its name, and removes the parts whose entries it has.
func (f *filing) replace(p *part, dir string, contained []*part) error {
	if err := p.takePlace(dir); err != nil {
		return err
	}
	if p.moved {
		return noteGone(f.dir(), p.asMoved())
	}
	for _, own := range contained {
		if own.dir == dir {
			continue
		}
		if err := removePart(own); err != nil {
			return err
		}
	}
	return nil
}

// takePlace renames a checked part. It replaces a damaged or shorter part with that name, but no
// part of another history.
func (p *part) takePlace(dir string) error {
	if there, err := readPart(dir); err == nil {
		if there.contradicts(p) {
			return errOtherEntries(dir)
		}
		if err := removePart(there); err != nil {
			return err
		}
	}
	from := p.dir
	p.dir = dir
	return rename(from, dir)
}

// contradicts reports whether two parts with the same name have different entries.
func (p *part) contradicts(other *part) bool {
	if p.unreadable != nil {
		return false
	}
	last := min(p.End.Index, other.End.Index)
	own, unread := p.positionAt(last)
	theirs, unreadThere := other.positionAt(last)
	return p.Base != other.Base || unread == nil && unreadThere == nil && own != theirs
}
