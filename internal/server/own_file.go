package server

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/reference"
	"exchange/internal/replicaapi"

	"github.com/valyala/fasthttp"
)

// Each replica compares the reference data in its own file with its state, whenever either changes:
//
//  1. If the file changes something (reference.State.Follow), the replica gives the file to the
//     leader, which decides by its own state.
//  2. What differs then goes to the log, the status and the metrics.
//
// A leader follows its own file before it opens the market, and before it follows any other. So the
// first leader under the rules for reference data completes the older entries.

const (
	// fileEvery is how often the state's revision is looked at.
	fileEvery = 25 * time.Millisecond
	// fileRest is how many times as long as a comparison has taken the next one waits.
	fileRest    = 4
	longestRest = 5 * time.Second
	// fileRetry is the pause after a failed request, and fileTimeout bounds a request.
	fileRetry   = 100 * time.Millisecond
	fileTimeout = time.Minute
	// differencesEvery is how often differences are looked at again: some end with the orders.
	differencesEvery = 30 * time.Second
	// reloadPatience is how long a reload waits for its changes.
	reloadPatience = 2 * time.Second
	// differencesNamed bounds the differences in the log and the status.
	differencesNamed = 10
)

// ownFile is the reference data in this replica's file.
type ownFile struct {
	file atomic.Pointer[reference.File]
	// watched: watchFile runs. It is set before the loop runs.
	watched bool
	// followed: the file has been followed since the replica started.
	followed atomic.Bool
	// superseded: the state has all that it takes from the file, and alone says who may log on.
	superseded atomic.Bool
	status     atomic.Pointer[replicaapi.ReferenceStatus]
	// mu guards replacing file.
	mu     sync.Mutex
	client *replicaapi.Client
}

func (f *ownFile) read(cfg *config.Config) {
	f.file.Store(&reference.File{Replica: cfg.ID, Data: reference.OfConfig(cfg), RolledOut: cfg.RolledOut})
	f.status.Store(new(replicaapi.ReferenceStatus))
}

// reloaded takes the file after a SIGHUP, and waits a little for its changes.
func (f *ownFile) reloaded(cfg *config.Config) {
	data := reference.OfConfig(cfg)
	f.mu.Lock()
	next := *f.file.Load()
	if next.Before == nil { // otherwise the edits of an earlier SIGHUP still wait
		next.Before = next.Data
	}
	next.Data = data
	f.file.Store(&next)
	f.mu.Unlock()
	for until := time.Now().Add(reloadPatience); f.file.Load() == &next && time.Now().Before(until); {
		time.Sleep(fileEvery)
	}
}

// done notes that a file has been followed, and returns it as it is from now on.
func (f *ownFile) done(file *reference.File) *reference.File {
	f.mu.Lock()
	defer f.mu.Unlock()
	next := &reference.File{Replica: file.Replica, Data: file.Data, RolledOut: file.RolledOut}
	f.file.CompareAndSwap(file, next)
	return next
}

// watchFile compares the file with the state until ended is closed.
func (r *Replica) watchFile(ended <-chan struct{}) {
	f := &r.file
	f.client = replicaapi.NewClient(replicaapi.MemberOptions(r.cfg))
	var compared *reference.File
	var revision uint64
	var at, rested time.Time // when it was compared, and when it may be again for a new revision
	for pause, said := fileEvery, false; ; {
		select {
		case <-ended:
			return
		case <-time.After(pause):
		}
		pause = fileEvery
		s, file := r.status.Load(), f.file.Load()
		if s == nil || s.Leader == 0 || s.Commands == 0 || s.DecidedAt == 0 {
			continue // the state may be old
		}
		due := s.Reference.Revision != revision || f.status.Load().Differences > 0 && time.Since(at) > differencesEvery
		if file == compared && (!due || f.followed.Load() && time.Now().Before(rested)) {
			continue
		}
		at = time.Now()
		err := r.compareFile(file, s.Leader)
		rest := min(fileRest*time.Since(at), longestRest)
		if err == nil {
			compared, revision, rested, said = f.done(file), s.Reference.Revision, time.Now().Add(rest), false
			continue
		}
		pause = min(max(rest, fileRetry), time.Second)
		if errors.Is(err, errTryAgain) {
			continue
		}
		if !said {
			r.log.Warn().Err(err).Msg("the changes in this replica's file are not in effect yet; the " +
				"replica keeps trying")
		}
		said = true
		if s.Leader == r.cfg.ID {
			f.followed.Store(true) // the market opens without these changes
		}
	}
}

// errTryAgain: the leader is not ready for a file. That is usual while a leader begins.
var errTryAgain = errors.New("the leader cannot take the file now")

// compareFile takes the two steps.
func (r *Replica) compareFile(file *reference.File, leader int) error {
	state, err := reference.Read(r.look, r.cfg.Web.Quote, file.Data)
	if errors.Is(err, admin.ErrStopping) {
		return errTryAgain
	} else if err != nil {
		return err
	}
	var planned []reference.Change
	answer := new(admin.Changes)
	if state.Managed {
		planned = state.Follow(*file, r.cfg)
	}
	if len(planned) > 0 {
		if answer, err = r.offerFile(file, leader); err != nil {
			return err
		}
	}
	if answer.Done > 0 {
		r.log.Info().Int("changes", answer.Done).Str("first", answer.Overview()).
			Msg("this replica's file has changed the reference data")
	}
	if state.Managed && len(planned) == 0 && !r.file.superseded.Swap(true) {
		r.do(func() { r.entry.Directory().Readmit(nil, nil) })
	}
	r.file.followed.Store(state.Managed)
	if state.Managed || state.Opened {
		r.publishDifferences(differencesOf(state, file.Data, planned, answer))
	}
	return nil
}

// look is a reference.Look.
func (r *Replica) look(f func(*book.Market)) error {
	if !r.do(func() { f(r.market) }) {
		return admin.ErrStopping
	}
	return nil
}

// offerFile has the leader follow the file.
func (r *Replica) offerFile(file *reference.File, leader int) (*admin.Changes, error) {
	if leader == r.cfg.ID {
		answer, err := admin.Follow(operated{r}, *file)
		if errors.Is(err, admin.ErrUndecided) || errors.Is(err, admin.ErrStopping) {
			err = errTryAgain
		}
		return answer, err
	}
	m, _ := r.cfg.Member(leader)
	a, err := r.file.client.Do(admin.FollowFile.Method(), r.cfg.Inner(m), admin.FollowFile.Path(),
		admin.FileRequest(*file).Encode(), fileTimeout)
	answer := new(admin.Changes)
	switch {
	case err != nil:
		return nil, err
	case a.StatusCode() == fasthttp.StatusServiceUnavailable:
		return nil, errTryAgain
	case a.StatusCode() != fasthttp.StatusOK:
		return nil, fmt.Errorf("replica %d: %s", leader, a.Body())
	}
	return answer, json.Unmarshal(a.Body(), answer)
}

// differencesOf describes what differs between a state and a file, but for what the leader has just
// changed. Older rules keep too little of sessions to compare more than their participants.
func differencesOf(state *reference.State, file *reference.Data, planned []reference.Change, answer *admin.Changes) (all []string) {
	followed := map[reference.Key]bool{}
	for _, c := range planned {
		followed[c.Key] = c.Action() != ""
	}
	for _, c := range answer.Changes {
		if c.Refused != "" {
			all = append(all, fmt.Sprintf("%s (refused: %s)", c.Difference, c.Refused))
		}
	}
	for _, c := range state.Differences(file) {
		undecided := c.Kind == reference.Schedule && c.From == nil // the leader is about to propose it
		if !followed[c.Key] && !undecided && (state.Managed || c.Kind == reference.Instrument || c.To == nil || c.Problem != nil) {
			all = append(all, c.Difference())
		}
	}
	for _, have := range state.ShutOut {
		if e := file.Entry(have.Key); !state.Managed && e != nil && e.Settings["participant"] != have.Settings["participant"] {
			all = append(all, fmt.Sprintf("%v: participant is %s, in the file %s", e.Key, have.Settings["participant"], e.Settings["participant"]))
		}
	}
	return all
}

func (r *Replica) publishDifferences(all []string) {
	s := &replicaapi.ReferenceStatus{Differences: len(all), First: all[:min(len(all), differencesNamed)]}
	if len(all) > 0 {
		s.Advice = replicaapi.ReferenceAdvice("FILE")
	}
	switch old := r.file.status.Swap(s); {
	case old.Differences == s.Differences && slices.Equal(old.First, s.First):
	case len(all) == 0:
		r.log.Info().Msg("this replica's file agrees with the cluster's reference data again")
	default:
		r.log.Warn().Int("differences", s.Differences).Strs("first", s.First).
			Msg("this replica's file differs from the cluster's reference data, which is in effect; " + s.Advice)
	}
}

// managed tells whether the rules in force keep the reference data, by the last status.
func (r *Replica) managed() bool {
	s := r.status.Load()
	return s != nil && s.Behaviour >= book.ReferenceBehaviour
}

// unwatched returns the file of a replica in virtual time, which has no goroutine to follow it.
func (f *ownFile) unwatched() *reference.File {
	if f.watched {
		return nil
	}
	return f.file.Load()
}
