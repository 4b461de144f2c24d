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
	"exchange/internal/disk"
)

// Dir is the name of the folder for the records, inside the journal's directory.
const Dir = "records"

const (
	manifestName   = "note"
	marketName     = "market"
	metadataFormat = 1

	newSuffix = ".new"
	oldSuffix = ".old"

	// partDigits is the length of a part's folder name, which is the zero-padded log index of its
	// base snapshot.
	partDigits = 20
	// placeDepth is how many levels of folders are searched for parts. In a journal's directory, a
	// part has the path records/DAY/PART.
	placeDepth = 3
)

// A manifest describes a part. It is written after the files that it describes, and readers ignore
// any entries after End. Its file has a JSON object, and then a line with the CRC-32 of that
// object.
type manifest struct {
	Format  int    `json:"format"`
	Cluster string `json:"cluster,omitempty"`
	dayRange

	Base consensus.Position `json:"base"`
	// BaseTime is the time of the last command that the base snapshot includes.
	BaseTime time.Time          `json:"base_time,omitzero"`
	End      consensus.Position `json:"end"`
	// MarketCRC is the CRC-32 of the file with the base snapshot.
	MarketCRC uint32 `json:"market_crc"`
	// Limits has the largest table sizes that the replica's market had while the part was written.
	Limits    book.Limits `json:"limits"`
	Histories []History   `json:"histories,omitempty"`
	// Lacks describes the gap just before this part if the replica never received those entries,
	// and is nil otherwise.
	Lacks *Gap `json:"lacks,omitempty"`
	// Warned is when the operator was first told that the part will be removed for its age.
	Warned time.Time `json:"warned,omitzero"`
}

// History is a point at which the cluster continued from a backup, or from a chosen replica.
type History struct {
	// Command is the index of the command that begins the new history.
	Command uint64    `json:"command"`
	Began   time.Time `json:"began"`
}

// HistoryAt returns the time of the last restore, recovery or takeover at or before a command, or
// the zero time if there was none. The list must be sorted by command index.
func HistoryAt(all []History, command uint64) (began time.Time) {
	for _, h := range all {
		if h.Command <= command {
			began = h.Began
		}
	}
	return began
}

// A part is a folder with a snapshot of the market and the consecutive log entries after it. Most
// days consist of one part.
type part struct {
	manifest
	dir string
	// files lists the segment files with the entries up to End, in log order.
	files []segmentFile
	bytes int64
	// unreadable is the error from reading the manifest, or nil. After an error, the manifest's
	// fields are zero, or are guessed from the files.
	unreadable error
	// fault says which file is damaged or missing. It is empty if no fault is known.
	fault string
	// infos has the size and the modification time of each file, keyed by its name.
	infos map[string]fs.FileInfo
	// moved is true if the part is in an archive.
	moved bool
}

// A segmentFile is a file of a part, which has the entries from after+1 to last.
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

// IsFile reports whether the records have a file with that path below Dir, written with slashes.
func IsFile(path string) bool {
	names := strings.Split(path, "/")
	name := names[len(names)-1]
	if len(names) == 1 {
		return name == tombstonesName || name == scopeName
	}
	_, inPart := baseOfName(names[len(names)-2])
	_, isSegment := parseSegmentName(name)
	return inPart && (name == manifestName || name == marketName || isSegment)
}

// findParts returns the parts in a directory and below it, the oldest first. In a replica's
// directory, only the newest part still grows.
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
			// The part may have been removed since its parent folder was listed.
			return all, ignoreMissing(err)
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
		if !e.IsDir() || suffix == newSuffix || suffix == oldSuffix || name == journal.AsideDir || name == "lost+found" ||
			disk.IsForeign(name) {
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

// readPart reads a part's manifest, and then lists its files. A running replica adds files before
// it updates the manifest, so in this order no file wrongly appears to be missing.
func readPart(dir string) (*part, error) { return readPartWith(dir, manifestName) }

func readPartWith(dir, manifestFile string) (*part, error) {
	p := &part{dir: dir, infos: map[string]fs.FileInfo{}}
	unreadable := readChecked(filepath.Join(dir, manifestFile), &p.manifest, &p.Format)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	if unreadable != nil {
		p.manifest, p.unreadable = manifest{}, unreadable
		p.Base.Index, _ = baseOfName(filepath.Base(dir))
		p.End, p.First, p.Last = p.Base, p.Base.Index+1, p.Base.Index+1
	}
	for _, e := range entries {
		info, err := e.Info()
		if err != nil {
			// A temporary file has been renamed since the folder was listed.
			continue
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

// reach returns the index of the last entry that was stored in the part. If the manifest is
// unreadable, reach takes the index from the names of the segment files.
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

// isOfDay reports whether two parts belong to the same day. If p's manifest is unreadable, the name
// of its day's folder decides.
func (p *part) isOfDay(other *part) bool {
	if p.unreadable == nil {
		return p.Session == other.Session
	}
	return strings.HasSuffix(p.day(), "-"+strings.Map(letterOrDigit, other.Session))
}

// boundFiles sorts the part's list of segment files, and shortens their ranges so that they neither
// overlap nor extend beyond End.
func (p *part) boundFiles() {
	p.files = slices.DeleteFunc(p.files, func(f segmentFile) bool { return f.after >= p.End.Index })
	slices.SortFunc(p.files, func(a, b segmentFile) int { return cmp.Compare(a.after, b.after) })
	for i, end := len(p.files)-1, p.End.Index; i >= 0; i-- {
		p.files[i].last, end = min(p.files[i].last, end), p.files[i].after
	}
}

// newest returns the last part whose manifest can be read, or nil.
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

func (p *part) writeManifest() error {
	p.Format = metadataFormat
	return writeChecked(filepath.Join(p.dir, manifestName), &p.manifest)
}

// read opens one of the part's segment files for reading from the entry after+1.
func (p *part) read(f segmentFile, after uint64) (*journal.Reader, error) {
	return journal.ReadSegment(filepath.Join(p.dir, f.name), journal.Options{Disk: journal.ReadOnlyDisk()}, after, f.last)
}

// positionAt returns the log position after the entry with the given index. The index must be that
// of the part's base snapshot, or of one of its entries.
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

// positionOf returns the position of a newly opened journal reader, and closes the reader.
func positionOf(r *journal.Reader, err error) (consensus.Position, error) {
	if err != nil {
		return consensus.Position{}, err
	}
	return r.Position(), r.Close()
}

// endAt shortens the part so that it has no entry after the given index. It changes the manifest
// only in memory.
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

// readChecked decodes a file from writeChecked into object, and verifies its checksum and its
// format version. The parameter format must point to the object's field for that version.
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
	if *format != metadataFormat {
		return fmt.Errorf("%s has format %d, and this program reads format %d; use the program that wrote it", name, *format, metadataFormat)
	}
	return err
}
