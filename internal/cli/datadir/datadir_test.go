package datadir

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// host has a configuration in etc, and the working directories etc, home and other.
type host struct {
	t            *testing.T
	root         string
	dir, journal string // as in the file
}

func newHost(t *testing.T, dir, journal string) *host {
	root, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	h := &host{t, root, dir, journal}
	for _, file := range []string{"etc/replica.toml", "home/.keep", "other/.keep"} {
		h.create(file)
	}
	return h
}

func (h *host) create(file string) {
	path := filepath.Join(h.root, file)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600)); err != nil {
		h.t.Fatal(err)
	}
}

// from returns where a command in a working directory finds the last of dir and journal that the
// file has. A start also notes it.
func (h *host) from(workdir string, starts bool) (string, error) {
	h.t.Chdir(filepath.Join(h.root, workdir))
	dir, journal := h.dir, h.journal
	p := Paths{File: "../etc/replica.toml", ID: 1, Dir: &dir, Journal: &journal}
	err := p.Resolve()
	if err == nil && starts {
		err = p.Note()
	}
	if journal != "" {
		dir = journal
	}
	whole, _ := filepath.Abs(dir)
	return strings.TrimPrefix(whole, h.root+"/"), err
}

// lostData returns the cases in which a command looks in the wrong place.
func lostData(t *testing.T) (cases []string) {
	for _, c := range []struct {
		name, dir, journal string
		data, first, want  string // first is the working directory of a start; empty: there was none
	}{
		{"first start", "data", "", "", "home", "home/data"},
		{"existing data", "data", "", "home/data/replica-1.incarnation", "home", "home/data"},
		{"beside the file, never noted", "data", "", "etc/data/replica-1.journal/epoch", "", "etc/data"},
		{"a host that has joined", "data", "", "etc/data/replica-1.cluster.toml", "", "etc/data"},
		{"only the journal is relative", "/var/lib/x", "journal", "home/journal/epoch", "home", "home/journal"},
	} {
		h := newHost(t, c.dir, c.journal)
		h.create("other/data/replica-2.incarnation")
		if c.data != "" {
			h.create(c.data)
		}
		if c.first != "" {
			if got, err := h.from(c.first, true); got != c.want || err != nil {
				cases = append(cases, c.name+" begins in "+got)
			}
		}
		for _, workdir := range []string{"other", "etc", "home"} {
			if got, err := h.from(workdir, true); got != c.want || err != nil {
				cases = append(cases, c.name+", from "+workdir+": "+got)
			}
		}
	}
	return cases
}

func TestTheDataIsFoundFromAnyWorkingDirectory(t *testing.T) {
	for _, c := range lostData(t) {
		t.Error(c)
	}
}

func TestDataThatWasMovedOrCopied(t *testing.T) {
	h := newHost(t, "data", "")
	if _, err := h.from("home", true); err != nil {
		t.Fatal(err)
	}
	h.create("other/data/replica-1.incarnation")
	if got, err := h.from("other", true); got != "other/data" || err != nil {
		t.Errorf("moved: %s, %v", got, err)
	}
	h.create("home/data/replica-1.incarnation")
	if _, err := h.from("home", false); err == nil || !strings.Contains(err.Error(), "write the whole path") {
		t.Errorf("data in two places: %v", err)
	}
}

func TestANoteThatCannotBeWritten(t *testing.T) {
	h := newHost(t, "data", "")
	h.create("etc/replica.toml.workdir/.keep") // also root cannot write a directory
	if _, err := h.from("home", true); err == nil || errors.Is(err, ErrNotNoted) {
		t.Errorf("a new directory that nobody would find: %v", err)
	}
	if _, err := h.from("etc", true); err != nil {
		t.Errorf("beside the file: %v", err)
	}
	h.create("home/data/replica-1.incarnation")
	if got, err := h.from("home", true); got != "home/data" || !errors.Is(err, ErrNotNoted) {
		t.Errorf("existing data: %s, %v", got, err)
	}
}
