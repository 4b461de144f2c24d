// Package datadir finds the directory from which the relative paths of a replica's data count.
//
// They count from the working directory of the replica's first start. That start notes the working
// directory beside the configuration, in FILE.workdir, so that later starts and commands find the
// data from anywhere. Without a note, the data is looked for in the working directory, and then
// beside the configuration.
//
//	paths := datadir.Paths{File: "replica-1.toml", ID: 1, Dir: &cfg.Dir, Journal: &cfg.Journal}
//	err := paths.Resolve() // in every command
//	err = paths.Note()     // before data is written
package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// Paths are the settings of a configuration that say where a replica's data is.
type Paths struct {
	File string // the configuration
	ID   int
	// Dir has the replica's files, replica-ID.KIND. Journal is the journal's directory, or empty.
	Dir, Journal *string
}

// ErrNotNoted is wrapped by an error of Note after which the replica may run.
var ErrNotNoted = errors.New("a start from another working directory would not find the data")

// Resolve makes relative paths whole if the data is not below the working directory.
func (p Paths) Resolve() error {
	if len(p.relative()) == 0 || planted("dir counts from the working directory") {
		return nil
	}
	here, err := os.Getwd()
	if err != nil {
		return fmt.Errorf("%s is relative, and the working directory is not known: %w; write the whole path", *p.relative()[0], err)
	}
	base, err := p.base(here)
	if err == nil && !same(base, here) {
		for _, path := range p.relative() {
			*path = filepath.Join(base, *path)
		}
	}
	return err
}

// base chooses the directory from which the paths count.
func (p Paths) base(here string) (string, error) {
	noted, beside := p.noted(), filepath.Dir(p.notePath())
	switch {
	case noted != "" && p.hasData(noted) && p.hasData(here) && !same(noted, here):
		return "", fmt.Errorf("%s is relative, and replica %d has data below %s, where it ran last, and below %s; "+
			"write the whole path of the right one", *p.relative()[0], p.ID, noted, here)
	case p.hasData(here):
		return here, nil
	case noted != "" && p.hasData(noted):
		return noted, nil
	case p.hasData(beside):
		return beside, nil
	case noted != "" && exists(noted): // the replica's disk is new, or is not mounted
		return noted, nil
	}
	return here, nil
}

// Note stores the working directory beside the configuration, if Resolve has left a path relative.
// If that fails, a replica must not begin with a new directory: its data may be elsewhere.
func (p Paths) Note() error {
	if len(p.relative()) == 0 {
		return nil
	}
	here, err := os.Getwd()
	if err == nil && p.noted() != here {
		err = writeSynced(p.notePath(), here+"\n")
	}
	switch path := *p.relative()[0]; {
	case err == nil || same(here, filepath.Dir(p.notePath())):
		return nil
	case exists(path):
		return fmt.Errorf("%w: %s is relative, and %w; write the whole path into %s", ErrNotNoted, path, err, p.File)
	default:
		return fmt.Errorf("%s is relative and does not exist in %s, so the data may be below another working directory, "+
			"which cannot be noted: %w; write the whole path into %s, or make that directory for a new replica", path, here, err, p.File)
	}
}

// relative lists the paths that count from a base. The configuration's check refuses ~ and $NAME.
func (p Paths) relative() (all []*string) {
	for _, path := range []*string{p.Dir, p.Journal} {
		if *path != "" && !filepath.IsAbs(*path) && !strings.ContainsAny((*path)[:1], "~$") {
			all = append(all, path)
		}
	}
	return all
}

// hasData tells whether the replica has run, joined or been restored with this base.
func (p Paths) hasData(base string) bool {
	for _, path := range p.relative() {
		marks := []string{"epoch"}
		if own := fmt.Sprintf("replica-%d.", p.ID); path == p.Dir {
			marks = []string{own + "incarnation", own + "journal", own + "cluster.toml"}
		}
		for _, mark := range marks {
			if exists(filepath.Join(base, *path, mark)) {
				return true
			}
		}
	}
	return false
}

// notePath is beside the file itself, so that all links to it share one note.
func (p Paths) notePath() string {
	path, _ := filepath.Abs(p.File) // Resolve reports an unknown working directory
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	return path + ".workdir"
}

// noted returns the directory in the note; empty: there is none.
func (p Paths) noted() string {
	text, _ := os.ReadFile(p.notePath())
	if dir := strings.TrimSuffix(string(text), "\n"); filepath.IsAbs(dir) {
		return dir
	}
	return ""
}

func writeSynced(path, text string) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Sync(), f.Close())
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func same(a, b string) bool {
	x, errA := os.Stat(a)
	y, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(x, y)
}
