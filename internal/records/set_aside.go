package records

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"exchange/consensus/journal"
	"exchange/internal/disk"
)

// Entries that a restore or a recovery has given up must leave the records, but they are not
// deleted. Their part is put into the journal's folder for set-aside data, where it can still be
// read.

// AsidePrefix begins the name of each folder with entries that were set aside from the records.
const AsidePrefix = "records-"

// cut sets aside all log entries whose index is greater than last. This includes the entries of
// trading days that were moved to an archive.
func (f *partWriter) cut(last uint64, why string) error {
	parts, err := findParts(f.dir())
	if err != nil {
		return err
	}
	for _, p := range slices.Backward(parts) {
		if err := f.cutPart(p, last, why, f.setPartAside); err != nil {
			return fmt.Errorf("set the records after entry %d aside: %w", last, err)
		}
	}
	return f.giveUpMoved(last)
}

// cutPart shortens a part to end at the index last, and sets a copy of the original aside. If no
// entry would remain, or the part cannot be shortened, cutPart calls remove instead.
func (f *partWriter) cutPart(p *part, last uint64, why string, remove func(*part, string) error) error {
	if p.unreadable != nil || max(p.Last, p.End.Index) <= last {
		return nil
	}
	shorter := *p
	shorter.files = slices.Clone(p.files)
	if p.First > last || shorter.endAt(last) != nil {
		return remove(p, why)
	}
	if err := f.linkAside(p, last, why); err != nil {
		return err
	}
	return shorter.writeManifest()
}

// whyGivenUp returns the explanation that is stored with the entries that a restore or a recovery
// has given up.
func whyGivenUp(last uint64) string {
	return fmt.Sprintf("the cluster continued after entry %d without these entries", last)
}

// linkAside sets a copy of a part aside if the part has entries after the index last. The copy uses
// hard links where possible.
func (f *partWriter) linkAside(p *part, last uint64, why string) error {
	if p.End.Index <= last {
		return nil
	}
	return f.aside(p, last+1, why, func(dir string) error {
		_, err := p.copyTo(dir, true, &meter{ctx: context.Background()})
		return err
	})
}

func (f *partWriter) setPartAside(p *part, why string) error {
	err := f.aside(p, p.Base.Index+1, why, func(dir string) error { return rename(p.dir, dir) })
	// Rmdir removes the day's folder only if the day has no other parts.
	_ = syscall.Rmdir(p.day())
	return err
}

// aside creates a folder for a part that is set aside, and calls put to move or copy the part
// there. It then stores the reason in that folder, and notifies f.setAside.
func (f *partWriter) aside(p *part, first uint64, why string, put func(dir string) error) error {
	parent := filepath.Join(f.journalDir, journal.AsideDir)
	if err := disk.MakeDir(parent); err != nil {
		return err
	}
	folder, err := os.MkdirTemp(parent, fmt.Sprintf("%s%d-to-%d-", AsidePrefix, first, p.End.Index))
	if err == nil {
		err = put(filepath.Join(folder, filepath.Base(p.dir)))
	}
	if err != nil {
		return err
	}
	a := journal.Aside{Folder: folder, Why: "records: " + why, First: first, Last: p.End.Index, Bytes: p.bytes}
	if err = journal.WriteAside(journal.SystemDisk(), &a); err == nil && f.setAside != nil {
		f.setAside(a)
	}
	return err
}
