package cluster

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"syscall"
	"time"

	"exchange/consensus/journal"
	"exchange/internal/records"
	"exchange/internal/replicafile"
)

// Cleaned is a directory that Clean has looked after.
type Cleaned struct {
	Dir  string
	Kept []string // files that somebody has changed, or put where the cluster's were
	// Served: replicas had been started in it one by one, and what they noted is removed; the
	// directory stays.
	Served bool
	Aside  []string // where their journals are now
}

// Clean removes what clusters that no longer run have left: the files that they made, and the
// directories that they made and that are empty then. dir "" stands for all of this user's clusters
// without a directory of their own, and for the shared memory of journals whose directories are
// gone.
func Clean(dir string) (cleaned []Cleaned, err error) {
	if dir != "" {
		if dir, err = filepath.Abs(dir); err != nil {
			return nil, err
		}
		one, err := cleanOne(dir, stopPatience)
		if err != nil {
			return nil, err
		}
		return []Cleaned{one}, nil
	}
	dirs, _ := filepath.Glob(filepath.Join(os.TempDir(), pattern()+"*"))
	for _, d := range dirs {
		if one, err := cleanOne(d, 0); err == nil { // otherwise it runs, or is no cluster's
			cleaned = append(cleaned, one)
		}
	}
	journal.Sweep()
	removeOldEndNotes()
	return cleaned, nil
}

// cleanOne waits for replicas of a killed cluster, which end by themselves.
func cleanOne(dir string, patience time.Duration) (c Cleaned, err error) {
	if _, err := os.Stat(filepath.Join(dir, lockName)); errors.Is(err, fs.ErrNotExist) {
		return cleanServed(dir, patience)
	}
	held, err := lock(dir)
	if err != nil {
		return c, err
	}
	defer held.Close()
	made, err := readClaim(held)
	if err != nil {
		return c, err
	}
	if made == nil {
		return c, fmt.Errorf("directory %s: its %s lists no files; nothing was removed", dir, lockName)
	}
	if err := made.waitForReplicas(dir, patience); err != nil {
		return c, err
	}
	c = Cleaned{Dir: dir, Kept: made.remove(dir, false)}
	if err := os.Remove(held.Name()); err != nil {
		return c, err
	}
	made.removeDirectories()
	return c, nil
}

// waitForReplicas waits until no replica runs in the directory any more.
func (c *claim) waitForReplicas(dir string, patience time.Duration) error {
	for end := time.Now().Add(patience); ; time.Sleep(10 * time.Millisecond) {
		name := c.running(dir)
		if name == "" {
			return nil
		}
		if time.Now().After(end) {
			return fmt.Errorf("directory %s: a replica is still running in it and uses %s; stop it first", dir, name)
		}
	}
}

// servedText is what `exchange serve` writes into a replica's files: the cluster and which start
// this is; the feed's session and a number; a secret and its time; the cluster's id and number.
var servedText = regexp.MustCompile(`^[^ \n]+ +[0-9]{20}\n`)

// cleanServed removes what replicas that were started one by one have noted in the directory, so
// that the next start is the first of a new cluster. Their journals get other names: they may have
// the only copy of the orders.
func cleanServed(dir string, patience time.Duration) (Cleaned, error) {
	made := &claim{Files: map[string]string{}}
	for _, kind := range replicafile.Kinds(replicafile.Cleaned) {
		files, _ := filepath.Glob(filepath.Join(dir, "replica-*."+kind))
		for _, f := range files {
			if text, err := os.ReadFile(f); err == nil && (len(text) == 0 || servedText.Match(text)) {
				made.Files[filepath.Base(f)] = ""
			}
		}
	}
	journals, _ := filepath.Glob(filepath.Join(dir, "replica-*."+journalKind))
	if len(made.Files) == 0 && len(journals) == 0 {
		return Cleaned{}, fmt.Errorf("directory %s: no cluster was started in it; nothing was removed", dir)
	}
	if err := made.waitForReplicas(dir, patience); err != nil {
		return Cleaned{}, err
	}
	c := Cleaned{Dir: dir, Kept: made.remove(dir, false), Served: true}
	for _, j := range journals {
		aside, err := setJournalAside(j)
		if err != nil {
			return c, err
		}
		c.Aside = append(c.Aside, aside)
	}
	return c, nil
}

// setJournalAside renames a journal's directory, unless that is in use.
func setJournalAside(dir string) (aside string, err error) {
	unlock, err := journal.SystemDisk().Lock(dir)
	if err != nil {
		return "", err
	}
	aside = dir + time.Now().UTC().Format("-set-aside-20060102T150405.000Z")
	return aside, errors.Join(os.Rename(dir, aside), unlock())
}

// removeJournal removes what a replica keeps in its journal's directory, unless that is in use.
func removeJournal(dir string) error {
	if err := journal.Remove(dir, "epoch", "epoch.new", "poison", "poison.new", "replaying"); err != nil {
		return err
	}
	err := records.RemoveBesideJournal(dir)
	_ = syscall.Rmdir(dir) // it fails if there is something else
	return err
}
