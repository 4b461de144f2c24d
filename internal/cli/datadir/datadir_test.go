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
	root = filepath.Join(root, "host") // so that a search does not reach the hosts of other cases
	h := &host{t, root, dir, journal}
	t.Setenv("HOME", filepath.Join(root, "users/own"))
	t.Setenv("XDG_STATE_HOME", "")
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
	if _, err := h.from("home", false); err == nil || !strings.Contains(err.Error(), "write the absolute path") {
		t.Errorf("data in two places: %v", err)
	}
}

func TestAReadOnlyConfiguration(t *testing.T) {
	h := newHost(t, "data", "")
	h.create("etc/replica.toml.workdir/.keep") // also root cannot write a directory
	for _, workdir := range []string{"home", "other", "etc"} {
		if got, err := h.from(workdir, true); got != "home/data" || err != nil {
			t.Errorf("from %s: %s, %v", workdir, got, err)
		}
	}
}

func TestANoteThatCannotBeWritten(t *testing.T) {
	h := newHost(t, "data", "")
	h.create("etc/replica.toml.workdir/.keep")
	h.create("users/own") // a file, so nothing can be written below it
	if _, err := h.from("etc", true); err != nil {
		t.Errorf("beside the file: %v", err)
	}
	for _, start := range []string{"first", "second"} {
		if got, err := h.from("home", true); got != "home/data" || !errors.Is(err, ErrNotNoted) {
			t.Errorf("%s start: %s, %v", start, got, err)
		}
		h.create("home/data/replica-1.incarnation")
		h.create("home/data/replica-1.id")
	}
	h.refuses("other", "home/data")
	h.refuses("etc", "home/data")
}

// refuses checks that a start in a working directory fails, and names the data.
func (h *host) refuses(workdir, data string) {
	h.t.Helper()
	if _, err := h.from(workdir, true); err == nil || !strings.Contains(err.Error(), "has data in "+filepath.Join(h.root, data)) {
		h.t.Errorf("a start in %s with data in %s: %v", workdir, data, err)
	}
}

func TestNoEmptyDirectoryReplacesTheDataOfAnEarlierProgram(t *testing.T) {
	for _, base := range []string{".", "home", "other/below", "etc/below", "users/own", "users/own/run", "users/another"} {
		h := newHost(t, "data", "")
		h.create(base + "/data/replica-1.incarnation")
		h.refuses("other", base+"/data")
		h.refuses("other", base+"/data") // the refused start has left no note
		h.create("other/data/.keep")
		if got, err := h.from("other", true); got != "other/data" || err != nil {
			t.Errorf("after the operator has made the directory: %s, %v", got, err)
		}
	}
}

func TestANewReplicaBeginsBesideAnotherInstallation(t *testing.T) {
	for _, sign := range []string{"home/data/replica-1.id", "home/replica.toml"} {
		h := newHost(t, "data", "")
		h.create("home/data/replica-1.incarnation")
		h.create(sign)
		if got, err := h.from("other", true); got != "other/data" || err != nil {
			t.Errorf("with %s: %s, %v", sign, got, err)
		}
	}
}
