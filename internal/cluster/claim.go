package cluster

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"exchange/consensus/replica"
	"exchange/internal/cli/outfile"
	"exchange/internal/config"
	"exchange/internal/replicafile"
	"exchange/internal/ringlink"
	"exchange/internal/store/archive"
)

// claim is what a cluster has made in its directory. It stands in the lock file while the cluster
// runs, and after a crash of everything it says what may be removed. Others keep files in the same
// directory, and a configuration may have the name that a cluster gives its own.
type claim struct {
	// Run is in the first line of each log, so that a log of the same name is told from ours.
	Run string `json:"run"`
	// Directories that were made, the innermost last.
	Directories []string `json:"directories"`
	// Files has for each name the SHA-256 of its contents, "" for those that change.
	Files map[string]string `json:"files"`
	// Replicas is how many have journals in the directory.
	Replicas int `json:"replicas"`
	// Gateways is how many of those have no vote, if the files stay.
	Gateways int `json:"gateways,omitempty"`
	// Lasts is the durability of a demo whose files stay (persistent.go); empty: they do not.
	Lasts     string            `json:"lasts,omitempty"`
	Passwords map[string]string `json:"passwords,omitempty"` // of such a demo, by account
	// MarketFile is that of such a demo's last start.
	MarketFile string `json:"market_file,omitempty"`
	// Opened says that a market of the demo has been open, and that the demo keeps a record.
	Opened bool `json:"opened,omitempty"`
	// Unfinished says that the journals have no whole market: a first start or a reset has begun,
	// and the market has not opened since.
	Unfinished bool `json:"unfinished,omitempty"`
	// ResetAt is that of config.Demo.
	ResetAt int64 `json:"reset_at,omitempty"`
}

// journalKind ends the name of the directory with a replica's journal, and spareKind that of a
// journal that a drill has moved or copied. hostKind ends that of a joined member's directory.
const (
	journalKind = "journal"
	spareKind   = "drill-journal"
	hostKind    = "drill-host"
)

func fileName(id int, kind string) string { return fmt.Sprintf("replica-%d.%s", id, kind) }

// newClaim claims the names that a cluster of so many replicas needs. It fails if somebody has one
// of them already.
func newClaim(dir string, replicas int, directories []string) (*claim, error) {
	c := &claim{Run: rand.Text(), Directories: directories, Replicas: replicas, Unfinished: true,
		Files: map[string]string{FileName: "", "." + FileName: "", clockName: "", "." + clockName: ""}}
	for _, name := range demoNames {
		c.Files[name] = ""
	}
	for id := 1; id <= replicas; id++ {
		for _, kind := range replicafile.Kinds(replicafile.Claimed) {
			c.Files[fileName(id, kind)] = ""
		}
	}
	var taken []string
	names := append(slices.Collect(maps.Keys(c.Files)), memoryName)
	for id := 1; id <= replicas; id++ {
		names = append(names, fileName(id, journalKind), fileName(id, spareKind), fileName(id, hostKind))
	}
	for _, name := range names {
		if _, err := os.Lstat(filepath.Join(dir, name)); err == nil {
			taken = append(taken, name)
		}
	}
	if len(taken) > 0 {
		return nil, fmt.Errorf("directory %s: %s: this command needs the name, but did not create the file; nothing "+
			"was changed; choose another directory with --dir", dir, sample(taken))
	}
	return c, nil
}

// sample lists some names.
func sample(names []string) string {
	slices.Sort(names)
	if len(names) > 3 {
		return fmt.Sprintf("%s and %d more files", strings.Join(names[:3], ", "), len(names)-3)
	}
	return strings.Join(names, ", ")
}

// readClaim reads what the lock file says of an earlier cluster; nil: nothing.
func readClaim(f *os.File) (*claim, error) {
	text, err := io.ReadAll(io.NewSectionReader(f, 0, 1<<20))
	if err != nil || len(text) == 0 {
		return nil, err
	}
	c := new(claim)
	if err := json.Unmarshal(text, c); err != nil || c.Run == "" {
		return nil, fmt.Errorf("%s: a cluster did not write it; choose another directory with --dir", f.Name())
	}
	return c, nil
}

// write puts the claim into the lock file.
func (c *claim) write(f *os.File) error {
	text, err := json.MarshalIndent(c, "", " ")
	if err != nil {
		return err
	}
	before, err := f.Stat()
	if err != nil {
		return err
	}
	// Blanks cover the rest of a longer claim: the file is never empty in between.
	text = append(text, strings.Repeat(" ", max(0, int(before.Size())-len(text)-1))...)
	if _, err = f.WriteAt(append(text, '\n'), 0); err == nil && c.Lasts != "" {
		err = f.Sync() // others only have to outlive the process
	}
	return err
}

func sumOf(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:])
}

// firstLine begins a log.
func (c *claim) firstLine(id int) string {
	return fmt.Sprintf("{\"level\":\"info\",\"replica\":%d,\"run\":%q,\"message\":\"log of a replica process\"}\n", id, c.Run)
}

// owns tells whether a file is still the one that the cluster made.
func (c *claim) owns(dir, name string) bool {
	path := filepath.Join(dir, name)
	sum, claimed := c.Files[name]
	info, err := os.Lstat(path)
	if !claimed || err != nil || !info.Mode().IsRegular() || trusted(path) != nil {
		return false
	}
	if sum != "" {
		text, err := os.ReadFile(path)
		return err == nil && sumOf(text) == sum
	}
	if filepath.Ext(name) == ".log" {
		f, err := os.Open(path)
		if err != nil {
			return false
		}
		defer f.Close()
		begin := make([]byte, 256)
		n, _ := io.ReadFull(f, begin)
		return strings.Contains(string(begin[:n]), c.Run)
	}
	return true
}

// remove removes the files that the cluster made. Those that somebody has changed or replaced stay,
// and are named in kept.
func (c *claim) remove(dir string, keepLogs bool) (kept []string) {
	for name := range c.Files {
		if keepLogs && filepath.Ext(name) == ".log" {
			continue
		}
		if c.owns(dir, name) {
			_ = os.Remove(filepath.Join(dir, name))
		} else if _, err := os.Lstat(filepath.Join(dir, name)); err == nil {
			kept = append(kept, name)
		}
	}
	for id := 1; id <= c.Replicas; id++ {
		_ = os.RemoveAll(filepath.Join(dir, fileName(id, hostKind))) // the directory stays then
		if name := fileName(id, config.ArchiveDir); archive.Remove(filepath.Join(dir, name)) != nil {
			kept = append(kept, name)
		}
		removeSocket(ringlink.Path(dir, id, ringlink.FIX))
		removeSocket(ringlink.Path(dir, id, ringlink.OUCH))
		for _, name := range []string{fileName(id, journalKind), fileName(id, spareKind)} {
			if err := removeJournal(filepath.Join(dir, name)); err != nil {
				kept = append(kept, name)
			}
		}
	}
	if removeSubstituteMemory(dir) != nil {
		kept = append(kept, memoryName)
	}
	// Replicas that began again after a loss meet in an empty directory with a new name.
	places, _ := filepath.Glob(filepath.Join(dir, replica.EpochPrefix+"[0-9]*"))
	for _, place := range places {
		_ = os.Remove(place)
	}
	slices.Sort(kept)
	return kept
}

// removeSocket removes the socket of a replica that was killed, and no other kind of file.
func removeSocket(path string) {
	if info, err := os.Lstat(path); err == nil && info.Mode().Type() == fs.ModeSocket {
		_ = os.Remove(path)
	}
}

// removeDirectories removes those that the cluster made, as far as they are empty.
func (c *claim) removeDirectories() {
	for _, dir := range slices.Backward(c.Directories) {
		if os.Remove(dir) != nil {
			return
		}
	}
}

// makeDirectory makes dir with its parents and gives those that were not there.
func makeDirectory(dir string) (made []string, err error) {
	for d := dir; ; d = filepath.Dir(d) {
		info, err := os.Stat(d)
		if err == nil && !info.IsDir() {
			return nil, fmt.Errorf("directory %s: %s is a file; choose another directory with --dir", dir, d)
		}
		if err == nil || !errors.Is(err, fs.ErrNotExist) || d == filepath.Dir(d) {
			break
		}
		made = append([]string{d}, made...)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		(&claim{Directories: made}).removeDirectories()
		return nil, fmt.Errorf("directory %s: %w; choose another with --dir", dir, outfile.Reason(err))
	}
	return made, nil
}

// running names the file of a replica that runs in the directory, "" if none of those that the
// cluster made does.
func (c *claim) running(dir string) string {
	for name := range c.Files {
		if filepath.Ext(name) == ".incarnation" && locked(filepath.Join(dir, name)) {
			return name
		}
	}
	return ""
}
