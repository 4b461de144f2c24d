package backup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"exchange/internal/config"
	"exchange/internal/disk"
	"exchange/internal/records"
	"exchange/internal/store/archive"
	"exchange/internal/store/oldids"
)

// The manifest is a JSON object, and then a line with the SHA-256 of all bytes before that line.
const (
	manifestName   = config.BackupManifest
	manifestFormat = 1
)

type manifest struct {
	Format    int       `json:"format"`
	Cluster   string    `json:"cluster"` // empty: not known
	ClusterID string    `json:"cluster_id,omitempty"`
	Written   time.Time `json:"written"`
	Snapshot  uint64    `json:"snapshot_index"`
	Index     uint64    `json:"index"`
	// Time is that of the market after the last entry.
	Time time.Time `json:"time,omitzero"`
	// Warnings are those of Write. Verify and Restore repeat them.
	Warnings []string `json:"warnings,omitempty"`
	Files    []file   `json:"files"`
}

type file struct {
	Name   string `json:"name"` // below the backup's directory, with slashes
	Bytes  int64  `json:"bytes"`
	SHA256 string `json:"sha256"`
}

var errManifest = errors.New("the file is cut or changed, so the other files cannot be checked")

func checksumLine(text []byte) []byte { return fmt.Appendf(nil, "%x\n", sha256.Sum256(text)) }

func (m *manifest) encode() ([]byte, error) {
	text, err := json.MarshalIndent(m, "", "  ")
	text = append(text, '\n')
	return append(text, checksumLine(text)...), err
}

func decodeManifest(b []byte) (*manifest, error) {
	text := b[:max(len(b)-len(checksumLine(nil)), 0)]
	if !bytes.Equal(b[len(text):], checksumLine(text)) {
		return nil, errManifest
	}
	m := new(manifest)
	err := json.Unmarshal(text, m)
	if m.Format != manifestFormat {
		return nil, fmt.Errorf("it has format %d, and this program reads format %d; use the program that wrote it, or a newer one", m.Format, manifestFormat)
	}
	return m, err
}

// write lists the files of a directory in the manifest, and stores it there.
func (m *manifest) write(ctx context.Context, dir string, progress func(done, total int64)) (err error) {
	m.Files, err = readFiles(ctx, dir, folders, progress)
	if err != nil {
		return err
	}
	text, err := m.encode()
	if err != nil {
		return err
	}
	f, err := os.OpenFile(filepath.Join(dir, manifestName), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	return errors.Join(err, disk.Sync(f), f.Close(), disk.SyncDir(dir))
}

// checkManifest reads the manifest, and compares all files with it.
func (s *source) checkManifest(ctx context.Context) error {
	name := filepath.Join(s.dir, manifestName)
	text, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		s.fault(name, "the file is missing, so the other files cannot be checked")
		return nil
	} else if err != nil {
		return err
	}
	s.manifest, err = decodeManifest(text)
	if errors.Is(err, errManifest) && bytes.HasSuffix(text, []byte("\r\n")) {
		s.fault(name, "its line ends were changed, as by FTP in text mode or by git; copy the backup as binary files")
		return nil
	} else if errors.Is(err, errManifest) {
		s.fault(name, "%v", err)
		return nil
	} else if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	s.cluster, s.clusterID, s.Warnings = s.manifest.Cluster, s.manifest.ClusterID, slices.Clone(s.manifest.Warnings)
	return s.compare(ctx, s.dir, folders)
}

// compare notes each difference between the manifest and some folders of a directory.
func (s *source) compare(ctx context.Context, dir string, in []folder) error {
	found, err := readFiles(ctx, dir, in, s.progress("bytes compared with the manifest"))
	if err != nil {
		return err
	}
	there := map[string]file{}
	for _, f := range found {
		there[f.Name] = f
	}
	for _, want := range s.manifest.Files {
		got, is := there[want.Name]
		delete(there, want.Name)
		switch name := filepath.Join(dir, want.Name); {
		case !slices.ContainsFunc(in, func(f folder) bool { return f.contains(want.Name) }):
		case !is:
			s.fault(name, "the file is missing")
		case got.Bytes != want.Bytes:
			s.fault(name, "the file has %d bytes instead of %d", got.Bytes, want.Bytes)
		case got.SHA256 != want.SHA256:
			s.fault(name, "the file was changed: its checksum is not that of the manifest")
		}
	}
	for _, f := range found {
		if _, added := there[f.Name]; added {
			s.fault(filepath.Join(dir, f.Name), "the file is not in the manifest: it belongs to another backup, or is a copy; move it away")
		}
	}
	return nil
}

// folder is a part of a backup. A replica reads no other files than those that it has, so the files
// that other programs leave in a backup do not count.
type folder struct {
	name string
	has  func(file string) bool // takes the path below the folder, with slashes
	deep bool                   // it has folders of its own
}

func (f folder) contains(name string) bool {
	below, inside := strings.CutPrefix(name, f.name+"/")
	return (inside || f.name == ".") && (f.deep || !strings.Contains(below, "/")) && f.has(below)
}

// list returns the folder's files in a backup, with their sizes.
func (f folder) list(dir string) (all []file, err error) {
	err = fs.WalkDir(os.DirFS(dir), f.name, func(name string, e fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil:
			return err
		case e.IsDir() && name != f.name && (!f.deep || disk.IsForeign(e.Name())):
			return fs.SkipDir
		}
		if info, err := e.Info(); err == nil && !e.IsDir() && f.contains(name) {
			all = append(all, file{Name: name, Bytes: info.Size()})
		}
		return nil
	})
	return all, err
}

var (
	besideJournal = []folder{
		{name: config.ArchiveDir, has: archive.IsFile},
		{name: config.IDsDir, has: func(name string) bool {
			_, is := oldids.MarkOf(name)
			return is
		}},
	}
	folders = append([]folder{{name: ".", has: journalFile.MatchString},
		{name: records.Dir, has: records.IsFile, deep: true}}, besideJournal...)
)

const snapshotSuffix = ".snapshot"

// journalFile matches the names of a journal's segments and snapshots.
var journalFile = regexp.MustCompile(`^\d+\.(segment|snapshot)$`)

// readFiles gives the sizes and checksums of the files in some folders of a directory.
func readFiles(ctx context.Context, dir string, in []folder, progress func(done, total int64)) (all []file, err error) {
	count := &counter{ctx: ctx, progress: progress}
	for _, f := range in {
		files, err := f.list(dir)
		if err != nil {
			return nil, err
		}
		all = append(all, files...)
	}
	for _, f := range all {
		count.total += f.Bytes
	}
	for i := range all {
		f, err := os.Open(filepath.Join(dir, all[i].Name))
		if err != nil {
			return nil, err
		}
		hash := sha256.New()
		all[i].Bytes, err = io.Copy(hash, io.TeeReader(f, count))
		if err = errors.Join(err, f.Close()); err != nil {
			return nil, err
		}
		all[i].SHA256 = hex.EncodeToString(hash.Sum(nil))
	}
	return all, nil
}

// counter shows the progress of what is written to it, and fails when its context ends.
type counter struct {
	ctx         context.Context
	done, total int64
	progress    func(done, total int64)
}

func (c *counter) Write(b []byte) (int, error) {
	c.done += int64(len(b))
	c.progress(c.done, c.total)
	return len(b), c.ctx.Err()
}
