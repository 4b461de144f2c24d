package replica

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"path/filepath"

	"exchange/consensus/journal"
	"exchange/internal/consensus/epoch"
)

// The file "epoch" in the journal's directory has what a replica must remember about epochs. Its
// first line is JSON, and its second line is the CRC32C of the first, in hexadecimal digits.

// These are the formats of the file. A file with Members has at least membersEpochFormat, so that
// an earlier release refuses the directory. A replica without a journal keeps such a file in
// Config.Dir, only to store its list of members.
const (
	epochFormat        = 1
	membersEpochFormat = 2
	// takeOverEpochFormat marks a file that records a takeover, in which an operator has replaced
	// the voters. An earlier release must refuse the file, because that release would count the old
	// voters.
	takeOverEpochFormat = 3
)

// epochFile is the content of the file "epoch".
type epochFile struct {
	Format  int          `json:"format"`
	Cluster string       `json:"cluster"`
	ID      int          `json:"id"`
	Record  epoch.Record `json:"record"`
	// Incarnation is the incarnation of the last start that used this journal, or 0 if it is not
	// known.
	Incarnation uint64 `json:"incarnation,omitempty"`
	// NonVoter is true if the replica was a non-voter when its process last started with this
	// journal.
	NonVoter bool `json:"non_voter,omitempty"`
	// FirstState is the checksum of the state before the first entry, or 0 if it is not known.
	FirstState uint64 `json:"first_state,omitempty"`
	// Members is the newest list of members that the replica knows. If it is nil, the members are
	// those of the configuration.
	Members *Membership `json:"members,omitempty"`
	// Repaired describes the last repair of the journal while the replica ran, or is nil.
	Repaired *pastRepair `json:"repaired,omitempty"`

	sum uint32 // the checksum with which the file was last read or written; 0 if there is no file
}

func epochPath(dir string) string { return filepath.Join(dir, "epoch") }

// readEpochFile reads the epoch file in a journal's directory. It returns an empty epochFile if the
// file does not exist.
func readEpochFile(disk journal.Disk, dir string) (epochFile, error) {
	return readSealed(disk, epochPath(dir))
}

func readSealed(disk journal.Disk, path string) (f epochFile, err error) {
	text, err := journal.ReadFile(disk, path)
	if errors.Is(err, fs.ErrNotExist) {
		return epochFile{Format: epochFormat}, nil
	}
	if err != nil {
		return f, err
	}
	line, sum, _ := bytes.Cut(text, []byte("\n"))
	if string(bytes.TrimSpace(sum)) != fmt.Sprintf("%08x", crc32.Checksum(line, castagnoli)) {
		return f, fmt.Errorf("%s is damaged: move the directory away, and this replica takes the state of the others", path)
	}
	f.sum = crc32.Checksum(line, castagnoli)
	if err = json.Unmarshal(line, &f); err == nil && (f.Format < epochFormat || f.Format > takeOverEpochFormat) {
		err = fmt.Errorf("it has format %d, this build reads formats up to %d", f.Format, takeOverEpochFormat)
	}
	if err != nil {
		return f, fmt.Errorf("%s: %w", path, err)
	}
	return f, nil
}

// write replaces the file. When it returns, the file is synced.
func (f *epochFile) write(disk journal.Disk, dir string) error {
	return f.writeTo(disk, epochPath(dir))
}

func (f *epochFile) writeTo(disk journal.Disk, path string) error {
	if f.Members != nil {
		f.Format = membersEpochFormat
	}
	if f.Record.Begun.TakeOver.At != 0 || f.Record.TakeOver.At != 0 || f.Members != nil && f.Members.TookOver != 0 {
		f.Format = takeOverEpochFormat
	}
	line, err := json.Marshal(f)
	if err != nil {
		return err
	}
	f.sum = crc32.Checksum(line, castagnoli)
	sealed := fmt.Appendf(nil, "%s\n%08x\n", line, f.sum)
	err = journal.WriteFile(disk, path, sealed)
	// The directory may have been deleted meanwhile. A second attempt takes it back
	// (journal_directory.go), so that the replica can still save its state.
	if errors.Is(err, fs.ErrNotExist) {
		err = journal.WriteFile(disk, path, sealed)
	}
	return err
}

// leaveJournal marks an unused journal as out of date, so that a later start with that journal does
// not go back to an old state. A replica has such a journal (Config.LeftJournal) if it ran with
// another Durability before. leaveJournal is called once the replica has loaded the cluster's
// replicated state.
func (r *Replica) leaveJournal() error {
	return r.changeLeftJournal(func(f *epochFile) (changed bool) {
		record := &f.Record
		changed = !record.Broken || record.Policy != epoch.Memory || record.Logged
		record.Broken, record.Policy, record.Logged = true, epoch.Memory, false
		return changed
	})
}

// skipJournal keeps the unused journal (Config.LeftJournal) from being mistaken for an old copy. A
// journal counts as an old copy if the incarnation stored with it is below that of the replica's
// previous start. A start without the journal raises the incarnation only in Config.Dir, and does
// so even if it never loads the cluster's state. So skipJournal clears the journal's incarnation,
// unless the journal was an old copy already.
func (r *Replica) skipJournal() error {
	return r.changeLeftJournal(func(f *epochFile) (changed bool) {
		changed = f.Incarnation != 0 && f.Incarnation >= r.start.before
		if changed {
			f.Incarnation = 0
		}
		return changed
	})
}

func (r *Replica) changeLeftJournal(change func(*epochFile) (changed bool)) error {
	dir := r.cfg.LeftJournal
	if dir == "" {
		return nil
	}
	f, err := readEpochFile(r.cfg.Disk(), dir)
	if err == nil && f.Cluster == r.cfg.Cluster && f.ID == r.cfg.ID && change(&f) {
		err = f.write(r.cfg.Disk(), dir)
	}
	if err != nil {
		return fmt.Errorf("journal %s: the cluster continues without it, and that cannot be recorded in it: %w; "+
			"move it away", dir, withAdvice(err))
	}
	return nil
}
