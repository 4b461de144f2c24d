package datadir

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// notePaths lists where the note may be: beside the configuration, and for a configuration in a
// read-only directory among the user's files.
func (p Paths) notePaths() []string {
	file, state := p.file(), os.Getenv("XDG_STATE_HOME")
	if !filepath.IsAbs(state) {
		state = filepath.Join(os.Getenv("HOME"), ".local", "state")
	}
	if !filepath.IsAbs(state) {
		return []string{file + ".workdir"}
	}
	sum := sha256.Sum256([]byte(file))
	return []string{file + ".workdir", filepath.Join(state, "exchange", fmt.Sprintf("%x.workdir", sum[:8]))}
}

// noted returns the directory in a note; empty: there is none. Of two notes, the one that leads to
// data counts.
func (p Paths) noted() (first string) {
	for _, path := range p.notePaths() {
		text, _ := os.ReadFile(path)
		if dir := strings.TrimSuffix(string(text), "\n"); filepath.IsAbs(dir) {
			if p.hasData(dir) {
				return dir
			}
			first = cmp.Or(first, dir)
		}
	}
	return first
}

// writeNote notes a directory in the first place that can be written. An error is that of the
// place beside the configuration.
func (p Paths) writeNote(dir string) (first error) {
	for _, path := range p.notePaths() {
		err := writeSynced(path, dir+"\n")
		if err == nil {
			return nil
		}
		first = cmp.Or(first, err)
	}
	return first
}

func writeSynced(path, text string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Sync(), f.Close())
}
