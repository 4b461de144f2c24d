package replica

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"syscall"

	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/internal/consensus/epoch"
	"exchange/internal/failure"
	"exchange/rdmaio"
)

// When the members cannot continue without the risk of a loss, they stay up and wait. An operator
// then looks at each member's journal (Survey), and tells the cluster to continue from one of them
// (ContinueFrom).

// Standing describes a member's journal and status, for an operator who has to recover the cluster.
type Standing struct {
	ID    int    `json:"id"`
	Error string `json:"error,omitempty"` // why the journal is not known; the fields about it are then zero
	// Running is true if the member's process answers. Lives is true if the member sees a leader
	// and a majority, so that there is nothing to recover.
	Running bool `json:"running"`
	Lives   bool `json:"lives"`
	// Epoch is the epoch that the journal belongs to. It is 0 if the directory is empty, or has a
	// restored backup.
	Epoch uint64             `json:"epoch"`
	Last  consensus.Position `json:"last"` // the end of the journal
	// Unbroken is false if entries after Last may be missing, for example after a power cut.
	Unbroken bool `json:"unbroken"`
	// Policy is the durability policy that was in effect at the end of the journal.
	Policy string `json:"policy"`
	// Waits says why the member does not continue by itself.
	Waits     string `json:"waits,omitempty"`
	Directory uint64 `json:"directory"`
	// History is when the cluster last continued from a backup or at an operator's request, as far
	// as the member knows, in ns since the Unix epoch. Two values of Epoch can be compared only if
	// their History is equal.
	History uint64 `json:"history,omitempty"`
	// Stale is true if the journal is an old copy, or the member has used another directory since.
	Stale bool `json:"stale,omitempty"`
	// Ordered is true while the member has an operator's request to continue or to take over, and
	// has not carried it out yet.
	Ordered bool `json:"ordered,omitempty"`
	// Poison is the command that has crashed the member twice. The member does not execute it.
	// Poison is nil if there is no such command.
	Poison *Poison `json:"poison,omitempty"`
	// ClusterID is the id of the member's cluster, or empty if that is not known.
	ClusterID string `json:"cluster_id,omitempty"`
	// Voters are the voters at the end of the journal, or 0 if the member's release does not
	// support takeovers. TookOver is the time of the last takeover, in ns since the Unix epoch, or
	// 0 if there was none. That takeover set History to the same value.
	Voters   consensus.Seats `json:"voters,omitempty"`
	TookOver uint64          `json:"took_over,omitempty"`
	// Lapsed is true if that takeover has had an outage since its command, and an operator may
	// confirm it (Survivors.Confirms).
	Lapsed bool `json:"lapsed,omitempty"`
	// Disputed is true if the member waits until an operator chooses between two sites.
	Disputed bool `json:"disputed,omitempty"`
	// Members are the voters and non-voters at the end of the journal.
	Members consensus.Seats `json:"members,omitempty"`
	// NonVoter is true if the member is a non-voter in the newest list of members.
	NonVoter bool `json:"non_voter,omitempty"`
	// Time is the newest Config.EntryTime among the journal's last few entries, in ns since the
	// Unix epoch. It is 0 if it is not known, or if Lives is true.
	Time int64 `json:"time_ns,omitempty"`
	// Refused is true if the cause of Error is a certificate or a login. The member may then run.
	Refused bool `json:"refused,omitempty"`
	// Late is true if the member has not answered in time. Running is then false, but the member
	// may run: it may be overloaded, stopped or cut off, or its host may be down.
	Late bool `json:"late,omitempty"`
	// FirstState is a checksum of the state before the first entry, or 0 if it is not known.
	FirstState uint64 `json:"first_state,omitempty"`
}

// HasJournal reports whether the member has a journal or a backup that the cluster can continue
// from.
func (s Standing) HasJournal() bool { return s.Epoch > 0 || s.Last.Index > 0 }

// ahead reports whether this member's journal goes further than another member's. It compares the
// field History, then Epoch, and then the index of the last entry.
func (s Standing) ahead(of Standing) bool {
	byEpoch := cmp.Or(cmp.Compare(s.History, of.History), cmp.Compare(s.Epoch, of.Epoch))
	goesFurther := cmp.Or(byEpoch, cmp.Compare(s.Last.Index, of.Last.Index)) > 0
	return s.HasJournal() && (!of.HasJournal() || goesFurther)
}

func standingOf(id int, i epoch.Info) Standing {
	s := Standing{
		ID: id, Lives: i.Lives, Epoch: i.Log, Last: i.Last, Unbroken: !i.Broken, Policy: i.Policy.String(),
		Directory: i.Directory, History: i.Begun.History, Stale: i.Stale,
		ClusterID: idOf(i.Begun.Founded), TookOver: i.Begun.TakeOver.At,
	}
	if s.Epoch == 0 && i.Counts {
		s.Epoch = i.Begun.Number
	}
	return s
}

var errNoJournal = errors.New(failure.NoJournal)

// asOperator calls f with the epoch.Member, for an operator's request. It fails if the replica has
// no journal, or is still loading it.
func (r *Replica) asOperator(f func(*epoch.Member) error) (err error) {
	s := r.storage
	if s == nil {
		return errNoJournal
	}
	if !s.mu.lockWithin(lateAnswer) {
		return errDiskBusy
	}
	defer s.mu.Unlock()
	if !s.agrees.Load() {
		return s.errLoading()
	}
	s.tellLives(s.member)
	return f(s.member)
}

// standing returns this replica's Standing as JSON. It answers an operator's request with
// queryStanding.
func (r *Replica) standing() (io.WriterTo, error) {
	var s Standing
	if held := r.heldEntry(); held != nil {
		s = held.standing
	} else if err := r.asOperator(func(m *epoch.Member) error {
		s = standingOf(r.cfg.ID, m.Info())
		s.Running = true
		s.Waits = r.Waits()
		s.Ordered = m.Ordered()
		s.Lapsed = r.mayBeConfirmed()
		s.Disputed = r.awaitsChoice() != nil
		s.Voters = m.Info().Seats
		s.Members = r.storage.journalMembers(m.Begun())
		s.FirstState = r.storage.file.FirstState
		return nil
	}); err != nil {
		return nil, err
	} else if !s.Lives {
		s.Time = r.cfg.lastTime(r.storage.journal, s.Last.Index)
	}
	b, err := json.Marshal(s)
	return bytes.NewReader(b), err
}

// timedWithin is how many entries at the end of a journal lastTime reads. Each change of leader
// adds entries without a time, and an orderly stop of all replicas has several such changes.
const timedWithin = 64

// lastTime returns the timestamp of the newest journal entry that has one. It reads only the last
// few entries up to the index last, and returns 0 if it finds no timestamp.
func (c *Config) lastTime(j journalFiles, last uint64) (at int64) {
	if c.EntryTime == nil {
		return 0
	}
	records, err := j.Read(max(last-min(last, timedWithin), j.First().Index))
	if err != nil {
		return 0
	}
	defer records.Close()
	for e, err := records.Next(); err == nil && e.After.Index <= last; e, err = records.Next() {
		at = cmp.Or(c.EntryTime(e.Payload), at)
	}
	return at
}

// Survey asks each voter for the status of its journal (Standing). It gets the list of voters from
// currentMembers.
func Survey(ctx context.Context, cfg *Config) (all []Standing) {
	client := cfg.httpClient(askTimeout)
	for _, m := range currentMembers(ctx, cfg).voters() {
		all = append(all, cfg.askStanding(ctx, client, m))
	}
	return all
}

func (c *Config) askStanding(ctx context.Context, client *http.Client, m Member) (s Standing) {
	err := getJSON(ctx, client, m.State, membersRequest(queryStanding), maxMessage, &s)
	if err == nil && s.ID != m.ID {
		err = fmt.Errorf("replica %d answers at %s", s.ID, m.State)
	}
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		s = Standing{ID: m.ID, Error: "no process answers at " + m.State}
	case isTimeout(err):
		s = Standing{ID: m.ID, Error: "no answer in time from " + m.State, Late: true}
	case err != nil:
		s = c.refusedStanding(ctx, client, m, err)
	}
	s.NonVoter = m.NonVoter
	return s
}

func isTimeout(err error) bool {
	var timeout interface{ Timeout() bool }
	return errors.As(err, &timeout) && timeout.Timeout()
}

// refusedStanding returns the Standing of a member whose address has answered with an error. The
// answer may come from the member itself, while it loads its journal. But it may also come from a
// proxy, or from a replica of another cluster. To tell them apart, refusedStanding asks for the
// list of members: only the real member answers with this cluster's list.
func (c *Config) refusedStanding(ctx context.Context, client *http.Client, m Member, err error) Standing {
	s := Standing{ID: m.ID, Error: err.Error(), Refused: failure.Refused(err)}
	answer, answered := errors.AsType[failure.Answer](err)
	if !answered || refusedBy(err) != "" {
		return s
	}
	number := c.storedNumber()
	a, err := c.askList(ctx, client, m.State, proof(number))
	isMember := err == nil && (number == 0 || a.Number == 0 || a.Number == number)
	s.Running = isMember || errors.Is(err, rdmaio.ErrOlderPeer) || isTimeout(err)
	if !s.Running {
		s.Error = fmt.Sprintf("no member of this cluster answers at %s (status %d)", m.State, answer.Status)
	}
	isSentence := answer.Text != "" && !strings.ContainsAny(answer.Text, "<\n")
	if !s.Running && isSentence {
		s.Error += ": " + answer.Text
	}
	return s
}

// Inspect returns the Standing of a stopped member from its journal's directory. It changes
// nothing.
func Inspect(dir string) (s Standing, err error) {
	f, err := readEpochFile(journal.SystemDisk(), dir)
	if err != nil {
		return s, err
	}
	view, err := journal.Inspect(dir, journal.Options{})
	if err != nil {
		return s, err
	}
	return stoppedStanding(f, view), nil
}

// stoppedStanding returns the Standing of a member whose journal is not open.
func stoppedStanding(f epochFile, view *journal.View) Standing {
	m := epoch.New(epoch.Config{ID: f.ID, Members: []int{f.ID}}, f.Record, view.Last())
	s := standingOf(f.ID, m.Info())
	s.Unbroken = s.Unbroken && view.Unbroken()
	return s
}

// ContinueFrom tells the cluster to continue from a member's journal. Entries that only other
// members have are moved out of their journals. s must be what Survey returned: the member refuses
// the request if its journal has changed since. epoch.Member.Continue says when the request
// expires.
func ContinueFrom(ctx context.Context, cfg *Config, s Standing) error {
	for _, m := range currentMembers(ctx, cfg).Members {
		if m.ID != s.ID {
			continue
		}
		if err := cfg.askJSON(ctx, m, queryContinue+"="+order(s), nil); err != nil {
			return fmt.Errorf("continue from replica %d: %w", s.ID, err)
		}
		return nil
	}
	return fmt.Errorf("continue from replica %d: it is not a member", s.ID)
}

// order returns a text that identifies the journal that s describes. With it, a member can check
// that its journal is still the one that the operator has seen.
func order(s Standing) string {
	return fmt.Sprintf("%d-%d-%d", s.Directory, s.Epoch, s.Last.Index)
}

// takeOrder answers queryContinue: it makes the cluster continue from this member's journal.
func (r *Replica) takeOrder(given string) (io.WriterTo, error) {
	return bytes.NewReader(nil), r.asOperator(func(m *epoch.Member) error {
		switch s := standingOf(r.cfg.ID, m.Info()); {
		case s.Lives:
			return errors.New("the cluster runs: there is nothing to recover")
		case !r.votes():
			return errors.New("this replica is a non-voter: continue from a voter, or let the members that " +
				"are left take over")
		case !s.HasJournal():
			return errors.New("this replica has no journal to continue from")
		case given != order(s):
			return errors.New("this replica has changed since it was inspected: look at the choices again" + r.cfg.hint("recover"))
		}
		if err := r.awaitsChoice(); err != nil {
			return err
		}
		m.Continue()
		return nil
	})
}
