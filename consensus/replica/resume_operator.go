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
	"strconv"
	"strings"
	"syscall"

	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/consensus/replica/epoch"
)

// When the members cannot continue by themselves without the risk of a loss, they run and wait. An
// operator looks at what each one has (Survey), and orders the cluster to continue from one of them
// (ContinueFrom).

// Standing is what one member has.
type Standing struct {
	ID    int    `json:"id"`
	Error string `json:"error,omitempty"` // why its journal is not known; only Running is set then
	// Running: a process answers. Lives: it sees a leader and a majority, so that there is nothing
	// to recover.
	Running bool `json:"running"`
	Lives   bool `json:"lives"`
	// Epoch is that of its journal; 0: the directory is empty, or has a restored backup.
	Epoch uint64             `json:"epoch"`
	Last  consensus.Position `json:"last"` // end of its journal
	// Unbroken is false if entries may be missing behind Last, because the host lost its power.
	Unbroken bool `json:"unbroken"`
	// Policy is the Durability in force at the end of its journal.
	Policy string `json:"policy"`
	// Waits says why the member does not continue by itself.
	Waits     string `json:"waits,omitempty"`
	Directory uint64 `json:"directory"`
	// History is when the cluster last continued from a backup or on an operator's order, as far as
	// the member knows, ns since the Unix epoch. Epochs count within one history.
	History uint64 `json:"history,omitempty"`
	// Stale: the journal is an old copy, or the member has used another directory since.
	Stale bool `json:"stale,omitempty"`
	// Ordered: an order to continue from this member waits for a majority.
	Ordered bool `json:"ordered,omitempty"`
	// Poison is the command that the member has died at twice, and waits before; nil: none.
	Poison *Poison `json:"poison,omitempty"`
	// ClusterID is the id of the cluster that the member belongs to; empty: not known.
	ClusterID string `json:"cluster_id,omitempty"`
	// Voters are those at the end of its journal; 0: its program does not know takeovers. TookOver
	// is the History that the last takeover began; 0: there was none.
	Voters   consensus.Seats `json:"voters,omitempty"`
	TookOver uint64          `json:"took_over,omitempty"`
	// Members are those at the end of its journal, with and without a vote.
	Members consensus.Seats `json:"members,omitempty"`
	// NonVoter: it has no vote by the newest list.
	NonVoter bool `json:"non_voter,omitempty"`
	// Time is that of its last entry by Config.EntryTime, ns since the Unix epoch; 0: not known.
	Time int64 `json:"time_ns,omitempty"`
	// FirstState is a sum of the state that the first entry follows; 0: not known.
	FirstState uint64 `json:"first_state,omitempty"`
}

// HasJournal tells whether the cluster can continue from the member.
func (s Standing) HasJournal() bool { return s.Epoch > 0 || s.Last.Index > 0 }

// ahead tells whether the journal goes further than another one.
func (s Standing) ahead(of Standing) bool {
	return s.HasJournal() && (!of.HasJournal() ||
		cmp.Or(cmp.Compare(s.History, of.History), cmp.Compare(s.Epoch, of.Epoch), cmp.Compare(s.Last.Index, of.Last.Index)) > 0)
}

func standingOf(id int, i epoch.Info) Standing {
	s := Standing{
		ID: id, Lives: i.Lives, Epoch: i.Log, Last: i.Last, Unbroken: !i.Broken, Policy: i.Policy.String(), Directory: i.Directory,
		History: i.Begun.History, Stale: i.Stale, ClusterID: idOf(i.Begun.Founded), TookOver: i.Begun.TakeOver.At,
	}
	if s.Epoch == 0 && i.Counts {
		s.Epoch = i.Begun.Number
	}
	return s
}

var errNoJournal = errors.New("this replica keeps no journal")

// asOperator calls a function that uses the member, for a request of an operator.
func (r *Replica) asOperator(f func(*epoch.Member) error) (err error) {
	s := r.storage
	if s == nil {
		return errNoJournal
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.agrees.Load() {
		return s.errLoading()
	}
	return f(s.member)
}

// standing answers Survey.
func (r *Replica) standing() (io.WriterTo, error) {
	var s Standing
	if held := r.heldEntry(); held != nil {
		s = held.standing
	} else if err := r.asOperator(func(m *epoch.Member) error {
		s = standingOf(r.cfg.ID, m.Info())
		s.Running, s.Waits, s.Ordered, s.Voters = true, r.Waits(), m.Ordered(), m.Info().Seats
		s.Members, s.FirstState = r.storage.journalMembers(m.Begun()), r.storage.file.FirstState
		return nil
	}); err != nil {
		return nil, err
	} else if !s.Lives {
		s.Time = r.cfg.lastTime(r.storage.journal, s.Last.Index)
	}
	b, err := json.Marshal(s)
	return bytes.NewReader(b), err
}

// timedWithin is how many entries at the end of a journal are read for a time.
const timedWithin = 8

// lastTime returns the time of a journal's last entry that has one; 0: none is found.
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

// Survey asks all voters what they have. cfg is used as by CurrentMembers.
func Survey(ctx context.Context, cfg *Config) (all []Standing) {
	client := cfg.httpClient(askTimeout, 0)
	defer client.CloseIdleConnections()
	for _, m := range CurrentMembers(ctx, cfg).voters() {
		all = append(all, cfg.askStanding(ctx, client, m))
	}
	return all
}

func (c *Config) askStanding(ctx context.Context, client *http.Client, m Member) (s Standing) {
	body, err := httpGet(ctx, client, m.State, membersRequest(queryStanding))
	if err == nil {
		err = json.NewDecoder(io.LimitReader(body, maxMessage)).Decode(&s)
		body.Close()
	}
	if err == nil && s.ID != m.ID {
		err = fmt.Errorf("replica %d answers at %s", s.ID, m.State)
	}
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		s = Standing{ID: m.ID, Error: "no process answers at " + m.State}
	case isTimeout(err):
		s = Standing{ID: m.ID, Error: "no answer in time from " + m.State}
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

// refusedStanding is the standing of a member from whose address an error has come. A member that
// loads its journal refuses, but so do a proxy and a replica of another cluster. Only the member
// also answers with this cluster's list.
func (c *Config) refusedStanding(ctx context.Context, client *http.Client, m Member, err error) Standing {
	s := Standing{ID: m.ID, Error: err.Error()}
	answer, answered := errors.AsType[statusError](err)
	if !answered || refusedBy(err) != "" {
		return s
	}
	number := c.storedNumber()
	a, err := c.askList(ctx, client, m.State, proof(number))
	isMember := err == nil && (number == 0 || a.Number == 0 || a.Number == number)
	s.Running = isMember || errors.Is(err, errEarlierProgram) || isTimeout(err)
	if !s.Running {
		s.Error = fmt.Sprintf("no member of this cluster answers at %s (status %d)", m.State, answer.status)
	}
	isSentence := answer.text != "" && !strings.ContainsAny(answer.text, "<\n")
	if !s.Running && isSentence {
		s.Error += ": " + answer.text
	}
	return s
}

// Inspect returns what a stopped member has in the directory of its journal. It changes nothing.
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

// stoppedStanding is what a member has whose journal is not open.
func stoppedStanding(f epochFile, view *journal.View) Standing {
	m := epoch.New(epoch.Config{ID: f.ID, Members: []int{f.ID}}, f.Record, view.Last())
	s := standingOf(f.ID, m.Info())
	s.Unbroken = s.Unbroken && view.Unbroken()
	return s
}

// ContinueFrom orders the cluster to continue from the member. Entries that only others have are
// set aside. s is what Survey returned; if the member has changed since, the order is refused. The
// order ends as epoch.Member.Continue says.
func ContinueFrom(ctx context.Context, cfg *Config, s Standing) error {
	for _, m := range CurrentMembers(ctx, cfg).Members {
		if m.ID != s.ID {
			continue
		}
		client := cfg.httpClient(askTimeout, 0)
		defer client.CloseIdleConnections()
		body, err := httpGet(ctx, client, m.State, membersRequest(queryContinue+"="+order(s)))
		if err != nil {
			return fmt.Errorf("continue from replica %d: %w", s.ID, err)
		}
		return body.Close()
	}
	return fmt.Errorf("continue from replica %d: it is not a member", s.ID)
}

// order names the standing that an order is for.
func order(s Standing) string {
	return strconv.FormatUint(s.Directory, 10) + "-" + strconv.FormatUint(s.Epoch, 10) + "-" + strconv.FormatUint(s.Last.Index, 10)
}

// takeOrder makes this member the one that the cluster continues from.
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
			return errors.New("this replica has changed since it was inspected: run exchange recover again")
		}
		m.Continue()
		return nil
	})
}
