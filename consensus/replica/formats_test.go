package replica

import (
	"bytes"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/consensus/journal"
)

// The flag -store writes the directories of a new format. Use it when a format on disk has changed:
//
//	go test ./consensus/replica -run TestStoredFormats -store format-2
//
// Existing directories are never replaced, because each build must read what earlier builds wrote.
var store = flag.String("store", "", "write a stored cluster to this new directory in testdata")

// stateFile is the file with the state that the replicas of a stored cluster had.
const stateFile = "state"

// A cluster continues from the journals, snapshots and epoch files that an earlier build wrote.
func TestStoredFormats(t *testing.T) {
	if strings.HasPrefix(*store, "format-") {
		storeCluster(t, filepath.Join("testdata", *store))
	}
	all, err := filepath.Glob("testdata/format-*")
	if err != nil || len(all) == 0 {
		t.Fatalf("there are no stored directories: %v", err)
	}
	for _, dir := range all {
		t.Run(filepath.Base(dir), func(t *testing.T) {
			want, err := os.ReadFile(filepath.Join(dir, stateFile))
			if err != nil {
				t.Fatal(err)
			}
			c := newTrio(t, nil)
			if err := os.CopyFS(c.dir, os.DirFS(dir)); err != nil {
				t.Fatal(err)
			}
			for id := 1; id <= 3; id++ {
				checkStored(t, c.journal(id))
			}
			c.start(1, 2, 3)
			c.leader()
			c.equal()
			if got := c.text(1); got != strings.TrimSpace(string(want)) {
				t.Errorf("the state is %q, want %q", got, want)
			}
			c.execute(10)
			c.equal()
		})
	}
}

// checkStored checks that everything in a stored journal can be read.
func checkStored(t *testing.T, dir string) {
	t.Helper()
	stands, err := Inspect(dir)
	if err != nil || stands.Epoch != 1 || !stands.Unbroken || stands.Last.Index < 150 {
		t.Errorf("%s: %+v, error %v", dir, stands, err)
	}
	v, err := journal.Inspect(dir, journal.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if damaged, err := v.Verify(); err != nil || len(damaged) > 0 || len(v.Snapshots()) == 0 {
		t.Errorf("%s: damage %v, %d snapshots, error %v", dir, damaged, len(v.Snapshots()), err)
	}
}

// storeCluster writes the directories of a stopped cluster. At least the followers' journals have a
// snapshot after entry 100 or later.
func storeCluster(t *testing.T, dir string) {
	if _, err := os.Stat(dir); err == nil {
		t.Fatalf("%s exists; choose another name", dir)
	}
	c := newTrio(t, func(cfg *Config) { cfg.SnapshotEntries = 100 })
	c.start(1, 2, 3)
	c.execute(150)
	for id := 1; id <= 3; id++ {
		if id != c.leader() {
			s := c.services[id].Replica().storage
			c.wait("a snapshot of a follower", func() bool { return s.journal.Snapshots()[0].At.Index >= 100 })
		}
	}
	c.equal()
	for id := 1; id <= 3; id++ {
		c.stop(id)
	}
	if err := os.CopyFS(dir, os.DirFS(c.dir)); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, stateFile), []byte(c.machines[1].text+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
}

// This build must read two things that earlier builds wrote: the files of a replica whose members
// have changed, and its state as it is sent to another replica. To store a new format, use -run
// TestStoredMembers -store members-2.
func TestStoredMembers(t *testing.T) {
	alone := func() *growing {
		g := newGrowing(t, "tcp", DurabilityDisk)
		g.members = g.members[:1]
		return g
	}
	if strings.HasPrefix(*store, "members-") {
		storeMembers(alone(), filepath.Join("testdata", *store))
	}
	all, _ := filepath.Glob("testdata/members-*")
	if len(all) == 0 {
		t.Fatal("there are no stored directories")
	}
	for _, dir := range all {
		g := alone()
		sent, err := os.ReadFile(filepath.Join(dir, stateFile))
		if err = errors.Join(err, os.CopyFS(g.dir, os.DirFS(dir))); err != nil {
			t.Fatal(err)
		}
		state, _, err := openChunks(bytes.NewReader(sent), stateMagic)
		if err != nil {
			t.Fatal(err)
		}
		if list, err := DecodeMembers(state.members); err != nil || list.Version != 3 || list.Members[0].Details != "stored" {
			t.Errorf("%s: the state has the members %+v, error %v", dir, list, err)
		}
		g.start(1)
		g.leader()
		r := g.services[1].Replica()
		if list, err := DecodeMembers(r.storage.journal.Snapshots()[0].Members); err != nil || list.Version < 2 {
			t.Errorf("%s: the snapshot has the members %+v, error %v", dir, list, err)
		}
		if r.Status().MembersVersion != 3 || r.Members().Members[0].Details != "stored" || commandsIn(g.text(1)) != 10 {
			t.Errorf("%s: the replica has the members %+v, and the state %q", dir, r.Members(), g.text(1))
		}
	}
}

func storeMembers(g *growing, dir string) {
	g.start(1)
	g.must(AddMember, g.elsewhere(2))
	g.must(RemoveMember, Member{ID: 2})
	g.execute(10)
	r := g.services[1].Replica()
	g.wait("a snapshot with members", func() bool { return r.storage.journal.Snapshots()[0].Members != "" })
	own := g.members[0]
	own.Details = "stored"
	g.must(MoveMember, own)
	var sent bytes.Buffer
	state, err := r.Answer("/v1/state")
	if err == nil {
		_, err = state.WriteTo(&sent)
	}
	g.stop(1)
	if err = errors.Join(err, os.CopyFS(dir, os.DirFS(g.dir)), os.WriteFile(filepath.Join(dir, stateFile), sent.Bytes(), 0o600)); err != nil {
		g.t.Fatal(err)
	}
}
