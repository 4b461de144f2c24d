package replica

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"os"
	"slices"
	"time"

	"exchange/consensus"
	"exchange/consensus/journal"
)

// An entry is poisoned if its execution ends the process. It is in the journal before it is
// executed, so it would end each later process too. With Config.Amends a replica gets out of that:
//
//  1. It counts its deaths at an entry (poison_deaths.go). After two it loads the state before the
//     entry, and waits. It takes no part in the agreement on epochs.
//  2. If the others run and have passed the entry, it takes their whole state.
//  3. Otherwise an operator sets the guilty command aside (poison_operator.go). One replica takes
//     that decision, and the others that wait copy it.
//  4. Each of them replaces the entry in its journal by the same amended entry. The cluster then
//     continues as after any outage, and whoever reads a journal finds only the amended entry.
//
// Invariant: an entry is amended only while it is the last one of the journal. Nothing follows an
// entry in any journal before a replica has executed it. The amended entry has another chain value,
// so no journal with the original is taken for one of the cluster.

// Amender is a Staged whose payloads consist of commands, of which one can be set aside.
type Amender interface {
	// ApplyEach is Apply that executes one command at a time, and calls begin before each.
	ApplyEach(payload []byte, begin func()) error
	// Describe says in words what a command of the next payload is, and whose. Commands count
	// from 1.
	Describe(payload []byte, command int) string
	// Amend returns the next payload with the command p.Command set aside, and changes no state.
	// The result must follow from the arguments and the state alone.
	Amend(payload []byte, p Poison) ([]byte, error)
}

// Poison is a command whose execution has ended a replica twice.
type Poison struct {
	Entry   uint64 `json:"entry"`
	Chain   uint32 `json:"chain"`   // behind the entry, before it was amended
	Command int    `json:"command"` // in the entry, from 1
	Text    string `json:"text"`    // of Amender.Describe
	// Executed: the entry was executed completely before, so clients may have its answers.
	Executed bool `json:"executed,omitempty"`
	// Operator has set the command aside, at the time SetAside (ns since the Unix epoch). Empty:
	// nobody has.
	Operator string `json:"operator,omitempty"`
	SetAside int64  `json:"set_aside_ns,omitempty"`
}

func (p Poison) String() string {
	return fmt.Sprintf("entry %d, command %d: %s", p.Entry, p.Command, p.Text)
}

// isAt tells whether the command is in the entry before the position.
func (p Poison) isAt(at consensus.Position) bool { return p.Entry == at.Index && p.Chain == at.Chain }

// Poisoned returns the command that this replica does not execute; false: there is none. Any
// goroutine may call it.
func (r *Replica) Poisoned() (Poison, bool) {
	if held := r.heldEntry(); held != nil {
		return *held.standing.Poison, true
	}
	return Poison{}, false
}

func (r *Replica) heldEntry() *heldEntry {
	if r.storage == nil {
		return nil
	}
	return r.storage.poison.held.Load()
}

// heldEntry is what other goroutines see while a replica waits before a poisoned entry.
type heldEntry struct {
	standing Standing
	// amend is Amender.Amend for the entry. The caller has poisonWatch.mu.
	amend func(Poison) ([]byte, error)
}

// poisonLook is how often a replica that waits before a poisoned entry asks the others.
const poisonLook = 200 * time.Millisecond

// openPoisoned is openStorage for a journal with a poisoned entry.
func (r *Replica) openPoisoned(entry journal.Record) error {
	s := r.storage
	if err := r.load(entry.After.Index - 1); err != nil {
		return err
	}
	before := r.loaded.at
	amended, err := s.awaitWayOut(entry)
	if err == nil {
		err = s.open()
	}
	if err == nil && s.at == entry.After {
		// The others have the entry, or its amended form, or have continued without it.
		err = s.dropLastEntry(before)
	}
	if err != nil {
		return err
	}
	if amended == nil {
		r.unload()
		s.lose()
		return nil
	}
	after := entry.After
	after.Chain = crc32.Update(before.Chain, castagnoli, amended)
	if !s.Append(journal.Record{After: after, Epoch: entry.Epoch, Version: entry.Version, Payload: amended}) {
		return errors.Join(errors.New("the journal does not take the amended entry"), s.journal.Err())
	}
	if err := s.awaitSync(); err != nil {
		return err
	}
	s.tellEnd()
	if s.record().Log == 0 {
		r.unload() // as in openStorage
		return nil
	}
	_, err = r.replayTo(math.MaxUint64)
	return err
}

// awaitWayOut waits before a poisoned entry. It returns the amended entry, or nil if the cluster
// runs and has passed the entry.
func (s *storage) awaitWayOut(entry journal.Record) (amended []byte, err error) {
	r, w := s.r, &s.poison
	held := s.hold(entry)
	p := held.standing.Poison
	r.waits.Store(&held.standing.Waits)
	w.held.Store(held)
	defer func() {
		w.mu.Lock() // an order may be using the loaded state
		defer w.mu.Unlock()
		w.held.Store(nil)
		r.waits.Store(nil)
	}()
	for said := (time.Time{}); !r.stopping.Load(); time.Sleep(poisonLook) {
		if time.Since(said) >= sayEvery && r.cfg.Waits != nil {
			said = time.Now()
			r.cfg.Waits(held.standing.Waits)
		}
		if decision, is := s.decisionAt(entry.After); is && !p.Executed {
			w.mu.Lock()
			defer w.mu.Unlock()
			if amended, err = held.amend(decision); err == nil {
				err = s.noteDecision(decision)
			}
			return amended, err
		}
		if s.clusterPassed(entry.After.Index) {
			return nil, nil
		}
	}
	// Who stops the replica may have mended the cause: more memory, or another program.
	w.mu.Lock()
	defer w.mu.Unlock()
	if r.Err() != nil {
		return nil, ErrStopping
	}
	return nil, cmp.Or(s.changeNote(func(n *poisonNote) { n.Deaths = poisonDeaths - 1 }), ErrStopping)
}

// hold describes the poisoned entry, whose predecessor is loaded.
func (s *storage) hold(entry journal.Record) *heldEntry {
	state, note, record := s.r.loaded.staged.(Amender), s.poison.copied(), s.file.Record
	payload, _ := ApplicationPayload(entry.Payload)
	p := &Poison{Entry: entry.After.Index, Chain: entry.After.Chain, Command: max(note.Command, 1)}
	p.Text = state.Describe(payload, p.Command)
	p.Executed = s.at.Index > p.Entry || note.executed(p.Entry, &record)
	standing := stoppedStanding(s.file, s.view)
	standing.Running, standing.Poison = true, p
	standing.Time = s.r.cfg.lastTime(s.view, standing.Last.Index)
	standing.Waits = fmt.Sprintf("this replica has died twice at %v. It does not execute that entry. ", p) +
		"Stop and start it to try again, or see exchange recover"
	return &heldEntry{standing: standing, amend: func(decision Poison) ([]byte, error) {
		amended, err := state.Amend(payload, decision)
		if err != nil {
			return nil, err
		}
		return append(entry.Payload[:1:1], amended...), nil
	}}
}

// decisionAt finds the decision about the entry before a position, here or at another member.
func (s *storage) decisionAt(at consensus.Position) (Poison, bool) {
	all := s.poison.copied().Decisions
	isAt := func(p Poison) bool { return p.isAt(at) }
	life, end := s.untilStopped()
	defer end()
	for _, m := range s.r.others() {
		if !slices.ContainsFunc(all, isAt) {
			all, _ = s.r.cfg.askDecisions(life, m) // the others are asked again
		}
	}
	if i := slices.IndexFunc(all, isAt); i >= 0 {
		return all[i], true
	}
	return Poison{}, false
}

// clusterPassed tells whether a member of a living cluster has entries behind the index.
func (s *storage) clusterPassed(index uint64) bool {
	life, end := s.untilStopped()
	defer end()
	return slices.ContainsFunc(s.r.others(), func(m Member) bool {
		var other Standing
		return s.r.cfg.askJSON(life, m, queryStanding, &other) == nil && other.Lives && other.Last.Index > index
	})
}

// dropLastEntry takes the last entry out of the journal, which is kept in a folder as it was.
func (s *storage) dropLastEntry(before consensus.Position) error {
	err := s.setAside(before, fmt.Sprintf("replicas have died at entry %d", s.at.Index))
	if err != nil {
		return err
	}
	_ = os.Remove(s.r.cfg.path("stored")) // a lower bound that no longer holds
	return s.cut(before)
}

// dropAmendedEntry is for a replica that was away while the last entry of its journal was amended,
// and that did not die at the original. The original must not get into its records.
func (s *storage) dropAmendedEntry() error {
	if !s.r.cfg.Amends || s.at.Index <= s.journal.First().Index {
		return nil
	}
	if _, is := s.decisionAt(s.at); !is {
		return nil
	}
	records, err := s.read(s.at.Index - 1)
	if err != nil {
		return err
	}
	before := records.Position()
	records.Close()
	if err := s.dropLastEntry(before); err != nil {
		return err
	}
	s.tellEnd()
	return nil
}

// decisions answers CommandsSetAsideBy.
func (r *Replica) decisions() (io.WriterTo, error) {
	var all []Poison
	if r.storage != nil {
		all = r.storage.poison.copied().Decisions
	}
	b, err := json.Marshal(all)
	return bytes.NewReader(b), err
}
