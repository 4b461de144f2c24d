package records

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"exchange/book"
	"exchange/consensus"
	"exchange/consensus/journal"
)

// Dir is the directory of the records, inside that of the journal.
const Dir = "records"

const (
	noteName   = "note"
	marketName = "market"
	noteFormat = 1

	newSuffix = ".new"
	oldSuffix = ".old"

	// partDigits is the length of a part's name, which is the entry of its base.
	partDigits = 20
	// placeDepth is how far below a place parts are looked for: journal, records, day, part.
	placeDepth = 3
)

// note describes a part. It is written after the files that it describes, and entries behind End do
// not count. Its file is a JSON object, and then a line with the CRC-32 of that object.
type note struct {
	Format  int    `json:"format"`
	Cluster string `json:"cluster,omitempty"`
	stretch

	Base     consensus.Position `json:"base"`
	BaseTime time.Time          `json:"base_time,omitzero"` // of the last command in the base
	End      consensus.Position `json:"end"`
	// MarketCRC is the CRC-32 of the base's file.
	MarketCRC uint32 `json:"market_crc"`
	// Limits are the largest that the replica's market had while the part was written.
	Limits    book.Limits `json:"limits"`
	Histories []History   `json:"histories,omitempty"`
	// Lacks explains the gap before Base, if this replica never had those entries.
	Lacks *Gap `json:"lacks,omitempty"`
	// Warned is when the operator was first told that the part will be removed for its age.
	Warned time.Time `json:"warned,omitzero"`
}

// History is a point at which the cluster continued from a backup, or from a chosen replica.
type History struct {
	Command uint64    `json:"command"` // index of the command that marks it
	Began   time.Time `json:"began"`
}

// HistoryAt returns when the history of a command began; zero: it is the first one. all is in the
// order of the commands.
func HistoryAt(all []History, command uint64) (began time.Time) {
	for _, h := range all {
		if h.Command <= command {
			began = h.Began
		}
	}
	return began
}

// part is a part on disk.
type part struct {
	note
	dir   string
	files []segmentFile // in order, up to End
	bytes int64
	// unreadable says why the note cannot be read. Its fields are guesses or zero then.
	unreadable error
	// fault says which file is damaged or missing. It is empty if no fault is known.
	fault string
	infos map[string]fs.FileInfo // of its files, by name
	moved bool                   // it is in an archive
}

// segmentFile has the entries behind after, up to last.
type segmentFile struct {
	name        string
	after, last uint64
}

func partName(base uint64) string { return fmt.Sprintf("%0*d", partDigits, base) }

func baseOfName(name string) (base uint64, ok bool) {
	base, err := strconv.ParseUint(name, 10, 64)
	return base, err == nil && len(name) == partDigits
}

func segmentName(after, last uint64) string { return fmt.Sprintf("%d-%d.segment", after+1, last) }

func parseSegmentName(name string) (f segmentFile, ok bool) {
	_, _ = fmt.Sscanf(name, "%d-%d", &f.after, &f.last)
	f.name, f.after = name, f.after-1
	return f, f.after < f.last && name == segmentName(f.after, f.last)
}

// findParts returns the parts in a directory and below it, the oldest first. In a replica's
// directory only the last one still gets entries.
func findParts(dir string) ([]*part, error) {
	all, err := appendParts(nil, dir, placeDepth)
	sortParts(all)
	return all, err
}

func sortParts(all []*part) {
	slices.SortStableFunc(all, func(a, b *part) int {
		return cmp.Or(cmp.Compare(a.First, b.First), a.Began.Compare(b.Began))
	})
}

func appendParts(all []*part, dir string, depth int) ([]*part, error) {
	if _, is := baseOfName(filepath.Base(dir)); is {
		p, err := readPart(dir)
		if err != nil {
			return all, ignoreMissing(err) // it was removed meanwhile
		}
		return append(all, p), nil
	}
	if depth == 0 {
		return all, nil
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return all, ignoreMissing(err)
	}
	for _, e := range entries {
		name, suffix := e.Name(), filepath.Ext(e.Name())
		if !e.IsDir() || suffix == newSuffix || suffix == oldSuffix || name == journal.AsideDir || name == "lost+found" {
			continue
		}
		if all, err = appendParts(all, filepath.Join(dir, name), depth-1); err != nil {
			return all, err
		}
	}
	return all, nil
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// readPart reads the note first: a running replica adds files before it names them there.
func readPart(dir string) (*part, error) {
	p := &part{dir: dir, infos: map[string]fs.FileInfo{}}
	unreadable := readChecked(filepath.Join(dir, noteName), &p.note, &p.Format)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	if unreadable != nil {
		p.note, p.unreadable = note{}, unreadable
		p.Base.Index, _ = baseOfName(filepath.Base(dir))
		p.End, p.First, p.Last = p.Base, p.Base.Index+1, p.Base.Index+1
	}
	for _, e := range entries {
		info, err := e.Info()
		if err != nil {
			continue // an unfinished file has got its name
		}
		p.infos[e.Name()] = info
		p.bytes += info.Size()
		if unreadable != nil && info.ModTime().After(p.Until) {
			p.Until = info.ModTime()
		}
		if f, is := parseSegmentName(e.Name()); is {
			p.files = append(p.files, f)
		}
	}
	p.boundFiles()
	if err := p.lacksFile(); err != nil {
		p.fault = err.Error()
	}
	return p, nil
}

// reach is the last entry that the part has in its files, or had.
func (p *part) reach() uint64 {
	last := p.End.Index
	if p.unreadable == nil {
		return last
	}
	for name := range p.infos {
		if f, is := parseSegmentName(name); is {
			last = max(last, f.last)
		}
	}
	return last
}

// isOfDay reports whether the part has the day of another one. Its own note may be unreadable.
func (p *part) isOfDay(other *part) bool {
	if p.unreadable == nil {
		return p.Session == other.Session
	}
	return strings.HasSuffix(p.day(), "-"+strings.Map(letterOrDigit, other.Session))
}

// boundFiles lets each file count up to where the next one starts, and the last one up to End.
func (p *part) boundFiles() {
	p.files = slices.DeleteFunc(p.files, func(f segmentFile) bool { return f.after >= p.End.Index })
	slices.SortFunc(p.files, func(a, b segmentFile) int { return cmp.Compare(a.after, b.after) })
	for i, end := len(p.files)-1, p.End.Index; i >= 0; i-- {
		p.files[i].last, end = min(p.files[i].last, end), p.files[i].after
	}
}

// newest returns the last part that can be read, or nil.
func newest(parts []*part) *part {
	for _, p := range slices.Backward(parts) {
		if p.unreadable == nil {
			return p
		}
	}
	return nil
}

func bytesOf(parts []*part) (sum int64) {
	for _, p := range parts {
		sum += p.bytes
	}
	return sum
}

func (p *part) day() string { return filepath.Dir(p.dir) }

func (p *part) writeNote() error {
	p.Format = noteFormat
	return writeChecked(filepath.Join(p.dir, noteName), &p.note)
}

// read returns a reader of one of the part's files, behind an entry.
func (p *part) read(f segmentFile, after uint64) (*journal.Reader, error) {
	return journal.ReadSegment(filepath.Join(p.dir, f.name), journal.Options{Disk: journal.ReadOnlyDisk()}, after, f.last)
}

// positionAt returns the position behind one of the part's entries, or that of its base.
func (p *part) positionAt(index uint64) (consensus.Position, error) {
	if index == p.Base.Index {
		return p.Base, nil
	}
	if index == p.End.Index {
		return p.End, nil
	}
	for _, f := range p.files {
		if f.after < index && index <= f.last {
			return positionOf(p.read(f, index))
		}
	}
	return consensus.Position{}, fmt.Errorf("%s has no entry %d", p.dir, index)
}

// positionOf returns where a new reader begins, and closes it.
func positionOf(r *journal.Reader, err error) (consensus.Position, error) {
	if err != nil {
		return consensus.Position{}, err
	}
	return r.Position(), r.Close()
}

// endAt changes the note in memory, so that the part has no entry behind an index.
func (p *part) endAt(index uint64) (err error) {
	if p.End.Index > index {
		p.End, err = p.positionAt(index)
		if err != nil {
			return err
		}
		p.boundFiles()
	}
	if p.Last > index {
		p.Last, p.Ends = index, false
	}
	return nil
}

func checksumLine(text []byte) []byte { return fmt.Appendf(nil, "%08x\n", crc32.ChecksumIEEE(text)) }

// writeChecked replaces a small file by a JSON object and its checksum.
func writeChecked(name string, object any) error {
	text, err := json.MarshalIndent(object, "", "  ")
	if err != nil {
		return err
	}
	text = append(text, '\n')
	return journal.WriteFile(journal.SystemDisk(), name, append(text, checksumLine(text)...))
}

// readChecked reads what writeChecked wrote. format points into the object.
func readChecked(name string, object any, format *int) error {
	b, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	text := b[:max(len(b)-len(checksumLine(nil)), 0)]
	if !bytes.Equal(b[len(text):], checksumLine(text)) {
		return fmt.Errorf("%s: the file is cut or changed", name)
	}
	err = json.Unmarshal(text, object)
	if *format != noteFormat {
		return fmt.Errorf("%s has format %d, and this program reads format %d; use the program that wrote it", name, *format, noteFormat)
	}
	return err
}
