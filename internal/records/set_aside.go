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

// Entries that the cluster has given up are no records. They are not deleted: their part goes into
// a folder among those that the journal has set aside, where it can still be read.

// AsidePrefix begins the names of those folders.
const AsidePrefix = "records-"

// cut makes the records end at an entry, or before.
func (f *filing) cut(last uint64, why string) error {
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

// cutPart makes a part end at an entry. It calls remove if nothing of the part is left.
func (f *filing) cutPart(p *part, last uint64, why string, remove func(*part, string) error) error {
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
	return shorter.writeNote()
}

// whyGivenUp is the reason in the note of a folder whose entries a new history does not have.
func whyGivenUp(last uint64) string {
	return fmt.Sprintf("the cluster continued after entry %d without these entries", last)
}

// linkAside keeps a part as it is, if it has entries behind last.
func (f *filing) linkAside(p *part, last uint64, why string) error {
	if p.End.Index <= last {
		return nil
	}
	return f.aside(p, last+1, why, func(dir string) error {
		_, err := p.copyTo(dir, true, &meter{ctx: context.Background()})
		return err
	})
}

func (f *filing) setPartAside(p *part, why string) error {
	err := f.aside(p, p.Base.Index+1, why, func(dir string) error { return rename(p.dir, dir) })
	_ = syscall.Rmdir(p.day()) // it fails if the day has other parts
	return err
}

// aside makes a folder, has put bring the part there, and reports it.
func (f *filing) aside(p *part, first uint64, why string, put func(dir string) error) error {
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
