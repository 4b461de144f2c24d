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
//  1. The replica asks another replica for the part that has the gap's last entry (peers.go).
//  2. It decides whether to store the part on its own disk or in its archive.
//  3. It checks that the received entries end with the chained checksum that it has stored.
//  4. It removes its older parts of the same day if the new part has all their entries. It sets
//     aside any older part that contradicts the new part.

// fetch downloads the part that has a gap's last entry from another replica, verifies it, and adds
// it to the records.
func (k *Keeper) fetch(ctx context.Context, peer Peer, s *inventory, g *gapDetails) (*part, error) {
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
	p := &part{manifest: o.Manifest, dir: filepath.Join(into, "fetched"+newSuffix), moved: into != k.dir()}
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
	return p, k.locked(func() error { return k.partWriter(nil).adopt(p, s, g) })
}

// readOffer reads and checks the first line of another replica's answer. It resets the fields of
// the manifest that apply only to the sender.
func readOffer(from *bufio.Reader, g *gapDetails) (*offer, error) {
	o := new(offer)
	line, err := from.ReadSlice('\n')
	if err == nil {
		err = json.Unmarshal(line, o)
	}
	if err != nil {
		return nil, fmt.Errorf("the answer has no offer: %w", err)
	}
	n := &o.Manifest
	if n.Format != metadataFormat || n.First > g.Last || n.Last < g.Last || n.Base.Index >= n.First {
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

// placeFor chooses between the replica's own disk and its archive for an offered part. It returns
// the directory, and how many bytes may be written there.
func (k *Keeper) placeFor(o *offer, s *inventory, g *gapDetails) (dir string, room int64, err error) {
	room = k.roomToFetch(len(g.damaged) > 0 || g.next == nil)
	wasMoved := g.tombstone.MovedTo != ""
	if o.Bytes > room {
		err = fmt.Errorf("the journal's disk has no room for %s of day %s", Size(o.Bytes), o.Manifest.Session)
	}
	if k.isOld(o.Manifest.Until) && g.next != nil && (wasMoved || g.leading && len(g.damaged) == 0) {
		err = fmt.Errorf("day %s is older than records.days, and this replica has no archive that it can write to", o.Manifest.Session)
	}
	archives := archivesOf(s.tombstones)
	if wasMoved {
		archives = []string{g.tombstone.archive()}
	}
	if len(archives) > 0 && g.next != nil && (wasMoved || err != nil) {
		archive := archives[len(archives)-1]
		if !slices.Contains(s.missing, archive) && syscall.Access(archive, writable) == nil {
			return archive, math.MaxInt64, nil
		}
	}
	return k.dir(), room, err
}

// receive writes the part's snapshot and entries from a download to disk, and then its manifest.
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
	return p.writeManifest()
}

// adopt moves a downloaded part into its day's folder, and removes or sets aside the parts that it
// supersedes. It lists the existing parts again, because they may have changed during the download.
func (f *partWriter) adopt(p *part, s *inventory, g *gapDetails) error {
	into := filepath.Dir(p.dir)
	parts, err := findParts(into)
	if err != nil {
		return err
	}
	next, err := s.stillFollows(p, g, parts)
	if err != nil {
		return err
	}
	folder := filepath.Join(into, filepath.Base(f.folderOf(p.dayRange, nil)))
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
	return next.writeManifest()
}

// stillFollows checks again, after a download, that the fetched part p leads to the entries after
// the gap. It returns the part that has those entries, or nil if they are in the journal.
func (s *inventory) stillFollows(p *part, g *gapDetails, parts []*part) (next *part, err error) {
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

// replace renames a fetched part to dir, and removes the older parts whose entries it contains.
func (f *partWriter) replace(p *part, dir string, contained []*part) error {
	if err := p.takePlace(dir); err != nil {
		return err
	}
	if p.moved {
		return addTombstones(f.dir(), p.asMoved())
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

// takePlace renames a verified part to dir. It replaces a damaged or shorter part with that name,
// but fails if the existing part has conflicting entries.
func (p *part) takePlace(dir string) error {
	if there, err := readPart(dir); err == nil {
		if there.contradicts(p) {
			return errOtherEntries(dir)
		}
		if there.infos[uncutManifestName] != nil {
			// The restore of another backup may need the part's given-up entries.
			err = renameAsGivenUp(dir)
		} else {
			err = removePart(there)
		}
		if err != nil {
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
