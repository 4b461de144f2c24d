//go:build long

package replica

import (
	"context"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"exchange/consensus/journal"
	"exchange/internal/testnet"
)

// wordList is an application whose payloads are words. It panics at each word for which diesAt
// returns true.
type wordList struct {
	diesAt   func(word string) bool
	text     string
	proposed chan string
}

func (w *wordList) applyEach(payload []byte, begin func()) {
	for word := range strings.FieldsSeq(string(payload)) {
		begin()
		if w.diesAt(word) {
			panic("cannot execute " + word)
		}
		w.text += word + " "
	}
}

func (w *wordList) Apply(payload []byte) { w.applyEach(payload, func() {}) }
func (w *wordList) Lead()                {}
func (w *wordList) Follow(string) bool   { return true }
func (w *wordList) Turn(int64) bool      { return false }
func (w *wordList) Rest() bool           { return true }
func (w *wordList) Stage() Staged        { return &wordCopy{of: w, wordList: wordList{diesAt: w.diesAt}} }

func (w *wordList) State(string) (State, error) {
	return &wordCopy{wordList: wordList{text: w.text}}, nil
}

func (w *wordList) Propose(_ int64, dst []byte, _ int) []byte {
	select {
	case words := <-w.proposed:
		return append(dst, words...)
	default:
		return dst
	}
}

type wordCopy struct {
	wordList
	of *wordList
}

func (c *wordCopy) Copy() error { return nil }
func (c *wordCopy) Has() string { return "" }
func (c *wordCopy) Install() error {
	c.of.text = c.text
	return nil
}
func (c *wordCopy) Apply(payload []byte) error { return c.ApplyEach(payload, func() {}) }

func (c *wordCopy) WriteTo(w io.Writer) (int64, error) { return strings.NewReader(c.text).WriteTo(w) }

func (c *wordCopy) Restore(r io.Reader) error {
	text, err := io.ReadAll(r)
	c.text = string(text)
	return err
}

func (c *wordCopy) ApplyEach(payload []byte, begin func()) error {
	c.applyEach(payload, begin)
	return nil
}

func (c *wordCopy) Describe(payload []byte, command int) string {
	return strings.Fields(string(payload))[command-1]
}

func (c *wordCopy) Amend(payload []byte, p Poison) ([]byte, error) {
	words := strings.Fields(string(payload))
	words[p.Command-1] = "(" + p.Operator + ")"
	return []byte(strings.Join(words, " ")), nil
}

// poisoned is a cluster of three replicas of a wordList. A replica crashes at words that begin with
// "!" or with its id, unless the field immune is set for it.
type poisoned struct {
	*trio
	durability string
	immune     [4]atomic.Bool
	replicas   [4]*Replica
	apps       [4]*wordList
	running    [4]sync.WaitGroup
}

func newPoisoned(t *testing.T, durability string) *poisoned {
	t.Parallel()
	c := &poisoned{trio: &trio{t: t, dir: t.TempDir()}, durability: durability}
	for id := 1; id <= 3; id++ {
		c.members = append(c.members, Member{ID: id, Replication: testnet.Address(t, "127.0.0.1"), State: testnet.Address(t, "127.0.0.1")})
	}
	t.Cleanup(func() { c.stop(1, 2, 3) })
	c.start(1, 2, 3)
	c.propose("first")
	c.haveText("first ", 1, 2, 3)
	// Wait for all, because a late replica would fetch the state instead of replaying its journal.
	for _, r := range c.replicas[1:] {
		c.wait("all journals count", r.storage.counts.Load)
	}
	return c
}

func (c *poisoned) config(id int) *Config {
	return &Config{Cluster: "words", ID: id, Members: c.members, Dir: filepath.Join(c.dir, fmt.Sprint(id)), Journal: c.journal(id),
		Durability: c.durability, Provider: Provider{Name: "tcp"}, LogBytes: 1 << 18, Amends: true}
}

func (c *poisoned) start(ids ...int) {
	for _, id := range ids {
		c.running[id].Wait()
		c.apps[id] = &wordList{proposed: make(chan string, 1), diesAt: func(word string) bool {
			return !c.immune[id].Load() && (word[0] == '!' || word[0] == byte('0'+id))
		}}
		r, err := Open(*c.config(id), c.apps[id])
		if err != nil {
			c.t.Fatal(err)
		}
		keepAskingToFound(r)
		l, err := net.Listen("tcp", c.members[id-1].State)
		if err != nil {
			c.t.Fatal(err)
		}
		server := &http.Server{Handler: r.Handler()}
		c.running[id].Go(func() { _ = server.Serve(l) })
		c.running[id].Go(func() {
			_ = r.Run()
			_ = server.Close()
		})
		c.replicas[id] = r
	}
}

func (c *poisoned) stop(ids ...int) {
	for _, id := range ids {
		c.replicas[id].Stop()
		c.running[id].Wait()
	}
}

func (c *poisoned) propose(words string) {
	c.t.Helper()
	leader := 0
	c.wait("a leader, and voters whose journals count", func() bool {
		for id, r := range c.replicas {
			if r != nil && r.Running() && !(r.Status().Voter && r.storage.counts.Load()) {
				return false
			}
			if r != nil && r.Running() && r.Status().Current {
				leader = id
			}
		}
		return leader != 0
	})
	c.apps[leader].proposed <- words
}

func (c *poisoned) haveText(want string, ids ...int) {
	c.t.Helper()
	for _, id := range ids {
		c.wait(fmt.Sprintf("replica %d has %q", id, want), func() (has bool) {
			c.replicas[id].Do(func() { has = c.apps[id].text == want })
			return has
		})
	}
}

// dies waits until each of the replicas has crashed.
func (c *poisoned) dies(ids ...int) {
	c.t.Helper()
	for _, id := range ids {
		r := c.replicas[id]
		c.wait(fmt.Sprint("the death of replica ", id), r.Stopping)
		c.running[id].Wait()
		if r.Err() == nil || !strings.Contains(r.Err().Error(), "cannot execute") {
			c.t.Fatalf("replica %d ends with %v", id, r.Err())
		}
	}
}

// holds waits until each of the replicas refuses to execute the word, and returns the index of its
// entry.
func (c *poisoned) holds(word string, ids ...int) (entry uint64) {
	c.t.Helper()
	for _, id := range ids {
		c.wait(fmt.Sprintf("replica %d waits before %s", id, word), func() bool {
			p, is := c.replicas[id].Poisoned()
			entry = p.Entry
			return is && p.Text == word
		})
	}
	return entry
}

// poison stops all replicas, and appends an entry to the journals of the given replicas. It then
// starts those replicas, and lets each crash once at that entry. It prepares the journals directly,
// because in a running cluster timing decides which replicas reach such an entry.
func (c *poisoned) poison(words string, ids ...int) {
	c.t.Helper()
	c.stop(1, 2, 3)
	var journals [4]*journal.Journal
	longest := 1
	for id := 1; id <= 3; id++ {
		j, err := journal.Open(c.journal(id), journal.Options{})
		if err != nil {
			c.t.Fatal(err)
		}
		journals[id] = j
		if j.Last().Index > journals[longest].Last().Index {
			longest = id
		}
	}
	end := journals[longest].Last()
	for _, id := range ids {
		missing, err := journals[longest].Read(journals[id].Last().Index)
		for err == nil && missing.Position() != end {
			var e journal.Record
			if e, err = missing.Next(); err == nil {
				journals[id].Append(e)
			}
		}
		if err != nil {
			c.t.Fatal(err)
		}
		missing.Close()
		payload := append([]byte{policyNamed(c.durability).firstByte(entryPayload)}, words...)
		after := end
		after.Index, after.Offset, after.Chain = after.Index+1, after.Offset+1024, crc32.Update(after.Chain, castagnoli, payload)
		journals[id].Append(journal.Record{After: after, Epoch: 1, Payload: payload})
	}
	for _, j := range journals[1:] {
		if err := j.Close(); err != nil {
			c.t.Fatal(err)
		}
	}
	c.start(ids...)
	c.dies(ids...)
}

// holdAfterSecondDeath starts replicas that have crashed once, lets them crash again, and restarts
// them. They then refuse to execute the word. The result is the index of the word's entry.
func (c *poisoned) holdAfterSecondDeath(word string, ids ...int) uint64 {
	c.t.Helper()
	c.start(ids...)
	c.dies(ids...)
	c.start(ids...)
	return c.holds(word, ids...)
}

// setAside calls SetCommandAside as soon as no member is loading its journal.
func (c *poisoned) setAside(entry uint64, without ...int) (err error) {
	c.wait("all members answer", func() bool {
		_, err = SetCommandAside(context.Background(), c.config(1), entry, "ann", without)
		return err == nil || !strings.Contains(err.Error(), "loads its journal")
	})
	return err
}

func (c *poisoned) mustSetAside(entry uint64, without ...int) {
	c.t.Helper()
	if err := c.setAside(entry, without...); err != nil {
		c.t.Fatal(err)
	}
}

func (c *poisoned) mustRefuse(why string, entry uint64, without ...int) {
	c.t.Helper()
	if err := c.setAside(entry, without...); err == nil || !strings.Contains(err.Error(), why) {
		c.t.Fatalf("the order ends with %v, want %q", err, why)
	}
}

func TestOnlyTheGuiltyCommandsAreSetAside(t *testing.T) {
	c := newPoisoned(t, DurabilityMemory)
	c.poison("a !b c !d e", 1, 2) // replica 3 never gets the entry
	c.start(3)
	entry := c.holdAfterSecondDeath("!b", 1, 2)
	c.mustRefuse("no replica waits before entry", entry-1)
	c.mustRefuse("replica 3 answers", entry, 3)
	c.mustSetAside(entry)
	c.dies(1) // it crashes at the next word that begins with "!"
	c.start(1)
	c.dies(1)
	c.start(1)
	c.holds("!d", 1)
	c.dies(2)
	c.holdAfterSecondDeath("!d", 2)
	c.mustSetAside(entry)
	const want = "first a (ann) c (ann) e "
	c.haveText(want, 1, 2, 3)
	if !c.replicas[3].History().IsZero() {
		t.Error("a new history has begun, although nothing was lost")
	}
	c.stop(1, 2, 3)
	c.start(1, 2, 3)
	c.haveText(want, 1, 2, 3)
	if all, err := c.config(1).askDecisions(context.Background(), c.config(1).Members[1]); err != nil || len(all) != 2 ||
		all[1].Command != 4 || all[1].Operator != "ann" {
		t.Errorf("replica 2 has set aside %+v: %v", all, err)
	}
	if folders, err := journal.ListAside(c.journal(2)); err != nil || len(folders) != 2 {
		t.Errorf("replica 2 keeps the originals in %+v: %v", folders, err)
	}
}

// lastForReaders returns the last entry that a backup or an export would read from a replica's
// journal.
func (c *poisoned) lastForReaders(id int) (index uint64) {
	c.t.Helper()
	view, err := journal.Inspect(c.journal(id), journal.Options{})
	if err == nil {
		_, err = OmitPoisoned(view, c.journal(id))
	}
	var records *journal.Reader
	if err == nil {
		records, err = view.Read(view.First().Index)
	}
	if err != nil {
		c.t.Fatal(err)
	}
	defer records.Close()
	for err == nil {
		_, err = records.Next()
	}
	if err != io.EOF || records.Position() != view.Last() {
		c.t.Fatalf("the records end at %+v with %v, and the view at %+v", records.Position(), err, view.Last())
	}
	return view.Last().Index
}

func TestReadersOfAJournalOmitAPoisonedEntry(t *testing.T) {
	c := newPoisoned(t, DurabilityMemory)
	c.poison("!a", 1)
	afterOneDeath := c.lastForReaders(1) // includes the entry: one crash may have been a kill -9
	entry := c.holdAfterSecondDeath("!a", 1)
	held := c.lastForReaders(1)
	c.stop(1)
	if stopped := c.lastForReaders(1); afterOneDeath != entry || held != entry-1 || stopped != entry-1 {
		t.Errorf("with entry %d poisoned, readers get up to %d, %d and %d", entry, afterOneDeath, held, stopped)
	}
}

func TestAReplicaThatWasAwayObeysTheDecision(t *testing.T) {
	for _, immune := range []bool{false, true} {
		t.Run(fmt.Sprint("immune=", immune), func(t *testing.T) {
			c := newPoisoned(t, DurabilityDisk)
			c.poison("a !b", 1, 2, 3)
			entry := c.holdAfterSecondDeath("!b", 1, 2)
			c.mustRefuse("whether replica 3 has answered", entry)
			c.mustSetAside(entry, 3)
			c.haveText("first a (ann) ", 1, 2)
			c.propose("c")
			c.immune[3].Store(immune)
			c.start(3)
			if !immune {
				c.dies(3)
				c.start(3)
			}
			c.haveText("first a (ann) c ", 1, 2, 3)
			c.stop(3)
			c.immune[3].Store(false)
			c.start(3)
			c.haveText("first a (ann) c ", 3)
		})
	}
}

func TestAReplicaThatDiesAloneTakesTheStateOfTheOthers(t *testing.T) {
	c := newPoisoned(t, DurabilityMemory)
	follower := c.replicas[1].Status().Leader%3 + 1
	word := fmt.Sprint(follower, "only")
	c.propose(word)
	c.dies(follower) // the first crash is while the replica runs
	c.start(follower)
	c.dies(follower) // the second crash is while it replays its journal
	c.start(follower)
	entry := c.holds(word, follower)
	c.mustRefuse("may have answered", entry)
	c.propose("next")
	c.haveText("first "+word+" next ", 1, 2, 3)
}

func TestAnAnsweredEntryIsNotSetAside(t *testing.T) {
	c := newPoisoned(t, DurabilityMemory)
	immunize := func(is bool) {
		for id := range c.immune {
			c.immune[id].Store(is)
		}
	}
	immunize(true)
	c.propose("!a")
	c.haveText("first !a ", 1, 2, 3)
	c.stop(1, 2, 3)
	immunize(false)
	c.start(1, 2, 3)
	c.dies(1, 2, 3)
	entry := c.holdAfterSecondDeath("!a", 1, 2, 3)
	c.mustRefuse("may have answered", entry)
	if last := c.lastForReaders(1); last < entry {
		t.Errorf("a backup would end at entry %d, before the answered entry %d", last, entry)
	}

	c.stop(1, 2, 3) // after an orderly stop, they try the entry once more
	immunize(true)
	c.start(1, 2, 3)
	c.haveText("first !a ", 1, 2, 3)
}

func TestAReplicaThatHasPassedAnEntryForgetsItsDeath(t *testing.T) {
	c := newPoisoned(t, DurabilityMemory)
	c.poison("!a", 1)
	for range poisonDeaths {
		c.immune[1].Store(true)
		c.start(1)
		c.wait("the journal is loaded", c.replicas[1].storage.agrees.Load)
		c.stop(1)
		c.immune[1].Store(false)
		c.start(1)
		c.dies(1) // if its earlier crash still counted, it would refuse the entry and not crash
	}
}

func TestTheRingKeepsHowFarAKilledProcessGot(t *testing.T) {
	dir := t.TempDir()
	j, err := journal.Open(dir, journal.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	if j.Volatile() != "" {
		t.Skip("this system has no memory that outlasts a process: ", j.Volatile())
	}
	for _, want := range []journal.Execution{{Index: 7}, {Index: 7, Ended: true}} {
		j.SetExecution(want)
		if view, err := journal.Inspect(dir, journal.Options{}); err != nil || view.Execution() != want {
			t.Errorf("want %+v: %v", want, err)
		}
	}
}
