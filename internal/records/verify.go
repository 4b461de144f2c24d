package records

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"path/filepath"

	"exchange/consensus/journal"
)

// Verify reads all files in the days' folders, and returns an error for each damaged or incomplete
// part. It does not check journals. If progress is not nil, Verify calls it with the approximate
// number of bytes read.
func (r *Reader) Verify(ctx context.Context, progress func(done, total int64)) (faults []error, err error) {
	return verifyAll(ctx, r.catalog.parts, progress)
}

func verifyAll(ctx context.Context, parts []*part, progress func(done, total int64)) (faults []error, err error) {
	m := &meter{ctx: ctx, progress: progress, total: bytesOf(parts)}
	for _, p := range parts {
		fault := p.verify(m)
		if ctx.Err() != nil {
			return faults, ctx.Err()
		}
		if fault != nil && !p.hasLeft() {
			faults = append(faults, fault)
		}
	}
	return faults, m.add(int(max(m.total-m.done, 0)))
}

// hasLeft reports whether the part has been removed or moved since it was listed.
func (p *part) hasLeft() bool { return isAbsent(p.dir) }

// verify checks the checksums of the part's snapshot and of all its entries. It returns the first
// error that it finds.
func (p *part) verify(m *meter) error {
	if err := p.lacksEntries(); err != nil {
		return err
	}
	c := cursor{at: p.Base, exact: true}
	for _, name := range p.dataFiles() {
		if err := p.verifyFile(name, &c, m); err != nil {
			return err
		}
	}
	return nil
}

// lacksFile returns an error if the part's manifest is unreadable, or if one of its files is
// missing. It does not read the files.
func (p *part) lacksFile() error {
	if p.unreadable == nil && p.Base.Index > 0 && p.infos[marketName] == nil {
		return fmt.Errorf("%s is missing", filepath.Join(p.dir, marketName))
	}
	return p.lacksEntries()
}

func (p *part) lacksEntries() error {
	if p.unreadable != nil {
		return p.unreadable
	}
	at, next := p.Base.Index, p.End.Index
	for _, f := range p.files {
		if f.after != at {
			next = f.after
			break
		}
		at = f.last
	}
	if at != next {
		return fmt.Errorf("%s: the file with entries %d to %d is missing", p.dir, at+1, next)
	}
	return nil
}

// lastIn returns the index of the last entry that the named segment or snapshot file of the part
// covers.
func (p *part) lastIn(name string) uint64 {
	for _, f := range p.files {
		if f.name == name {
			return f.last
		}
	}
	return p.Base.Index
}

// verifyFile checks the checksums in one of the part's files. The cursor must be at the position
// where the file begins, and is advanced to the file's end.
func (p *part) verifyFile(name string, c *cursor, m *meter) error {
	if name == marketName {
		return p.verifyMarket(m)
	}
	f, bytes := segmentFile{name, c.at.Index, p.lastIn(name)}, 0
	failure, err := p.run(f).follow(m.ctx, c, f.last, func(e *journal.Record) (err error) {
		bytes += entryHeader + len(e.Payload)
		if bytes >= 1<<20 {
			bytes, err = 0, m.add(bytes)
		}
		return err
	})
	if err = errors.Join(failure, err, m.add(bytes)); err != nil {
		return err
	}
	if c.at.Index == p.End.Index && c.at != p.End {
		return fmt.Errorf("%s: entry %d does not match the folder's description", p.dir, c.at.Index)
	}
	return nil
}

// entryHeader is the size of an entry's header in a segment, in bytes. It is used only for
// estimates.
const entryHeader = 48

func (p *part) verifyMarket(m *meter) error {
	name := filepath.Join(p.dir, marketName)
	f, _, err := openFile(name)
	if err != nil {
		return err
	}
	defer f.Close()
	sum := crc32.NewIEEE()
	if _, err = io.Copy(sum, io.TeeReader(f, m)); err == nil && sum.Sum32() != p.MarketCRC {
		err = fmt.Errorf("%s is damaged: its checksum does not match the folder's description", name)
	}
	return err
}
