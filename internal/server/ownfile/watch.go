// Package ownfile follows the reference data in a replica's own configuration file.
//
// Each replica compares the reference data in its own configuration file with the replicated state,
// whenever either of them changes. To follow a file means to make the changes that the file is
// allowed to make (reference.State.Follow).
//
//  1. If the file was reloaded or would change something, the replica sends it to the leader, which
//     compares the file with its own state, and proposes the changes.
//  2. The remaining differences are reported (report.go).
//
// Before cluster version 12 (book.ReferenceBehaviour), some settings were not part of the
// replicated state. A leader tries to follow its own file before it opens the market, and before it
// follows the file of any other replica. So those settings come from the file of the first leader
// under version 12.
//
// So clients may be waiting for the comparison of a replica that has just become the leader. No
// wait for an answer, and no pause before a retry, may outlast a change of leader.
package ownfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/reference"
	"exchange/internal/replicaapi"
	"exchange/internal/wait"

	"github.com/rs/zerolog"
	"github.com/valyala/fasthttp"
)

const (
	// fileEvery is how often watch checks whether the file or the state's reference data has
	// changed.
	fileEvery = 20 * time.Millisecond
	// Comparisons must not take much of the replica's time. So once the file's changes have been
	// made, watch pauses after each comparison before it compares the same file again. The
	// pause is fileRest times as long as the comparison took, but at most longestRest.
	fileRest    = 4
	longestRest = 5 * time.Second
	// fileRetry is the shortest pause after a failed comparison. fileTimeout is the timeout of a
	// request to the leader.
	fileRetry   = 100 * time.Millisecond
	fileTimeout = time.Minute
	// differencesEvery is how often the comparison is repeated while there are differences. Some
	// changes become possible only when open orders have ended.
	differencesEvery = 30 * time.Second
	// reloadTimeout is how long a reload waits for the file's changes to take effect.
	reloadTimeout = 2 * time.Second
	// differencesNamed is how many items the server log and the status show of a long list, such as
	// the list of differences.
	differencesNamed = 10
	// unansweredKept bounds File.unanswered.
	unansweredKept = 8
)

// Replica has the parts of the replica that a File needs.
type Replica struct {
	Config *config.Config
	Log    zerolog.Logger
	// Status returns the last status that the loop has published, or nil if there is none yet.
	Status func() *replicaapi.Status
	// Look runs a function with the market on the loop.
	Look reference.Look
	// Operated makes the file's changes while this replica leads.
	Operated admin.Replica
	// FollowOperators reads from the state again which operators may log in. DropFileLogins ends
	// the logins of sessions and accounts that only the file has. Both wait for the loop.
	FollowOperators, DropFileLogins func()
}

// File has the reference data in this replica's configuration file, and the state of its
// comparison with the market.
type File struct {
	r    Replica
	file atomic.Pointer[reference.File]
	// The field revision changes when the file must be compared with the state again.
	revision fileRevision
	// The flag watched is true if watch runs. It is set before the replica's main loop starts.
	watched bool
	// Followed is true once the changes from the file have been made since the replica
	// started. A leader also sets the flag after a failed attempt, so that the market can open.
	Followed atomic.Bool
	// The flag superseded is true once the replicated state has all changes from the file. From
	// then on, only the state decides which sessions and accounts may log on.
	superseded atomic.Bool
	status     atomic.Pointer[replicaapi.ReferenceStatus]
	// mu is held while the value of file is replaced. It also guards unchanged, which has the kinds
	// of entries in which the last reload has made none of its edits.
	mu        sync.Mutex
	unchanged []reference.Kind
	// Only watch uses the remaining fields. The list unanswered has the reloads that were
	// offered to a leader, which may or may not have followed one of them.
	unanswered []*reference.File
	client     *replicaapi.Client
}

// New takes the reference data from the replica's configuration.
func New(r Replica) *File {
	f, cfg := &File{r: r}, r.Config
	f.file.Store(&reference.File{Replica: cfg.ID, Data: reference.OfConfig(cfg), RolledOut: cfg.RolledOut,
		FoundsOnly: cfg.FoundsOnly})
	f.status.Store(new(replicaapi.ReferenceStatus))
	return f
}

// Start begins the comparisons, which continue until the channel ended is closed. It must be called
// before the replica's loop starts.
func (f *File) Start(ended <-chan struct{}) {
	f.watched = true
	go f.watch(ended)
}

// Status returns the differences that the last comparison has found.
func (f *File) Status() replicaapi.ReferenceStatus { return *f.status.Load() }

// Superseded reports whether only the state decides which sessions and accounts may log on.
func (f *File) Superseded() bool { return f.superseded.Load() }

// Reloaded stores the file's new content after a SIGHUP. It then waits up to reloadTimeout for the
// changes to take effect.
func (f *File) Reloaded(cfg *config.Config) {
	f.replace(reference.OfConfig(cfg))
	for until := time.Now().Add(reloadTimeout); f.file.Load().Before != nil && time.Now().Before(until); {
		time.Sleep(fileEvery)
	}
}

func (f *File) replace(data *reference.Data) {
	f.mu.Lock()
	defer f.mu.Unlock()
	next := *f.file.Load()
	if next.Before == nil { // otherwise the edits of an earlier SIGHUP are still pending
		next.Before = next.Data
	}
	next.Data, next.Reload = data, fmt.Sprint(rand.Uint64())
	f.file.Store(&next)
	f.unchanged = nil
}

// done is called when the changes from the given file have been made. After a SIGHUP, the field
// Before holds the file's previous content, which is not needed any more. So done returns a copy of
// the file without that field, and stores it. If a reload has replaced the file meanwhile, that
// reload's edits now count from the given file.
func (f *File) done(file *reference.File) *reference.File {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.unanswered = nil
	next := &reference.File{Replica: file.Replica, Data: file.Data, RolledOut: file.RolledOut,
		FoundsOnly: file.FoundsOnly}
	if !f.file.CompareAndSwap(file, next) {
		newer := *f.file.Load()
		newer.Before = file.Data
		f.file.Store(&newer)
	}
	return next
}

// offer returns what to send to the leader, given the id of the last reload that the state has. If
// that reload is the file's own, its edits are not made a second time, because they could undo a
// newer change. If it is an earlier reload whose answer was lost, offer returns nil, and the caller
// must load the file again.
func (f *File) offer(file *reference.File, lastReload string) *reference.File {
	offer := *file
	offer.LastReload = &lastReload
	earlier := slices.IndexFunc(f.unanswered, func(sent *reference.File) bool { return sent.Reload == lastReload })
	switch {
	case file.Before == nil || file.Reload == lastReload:
		offer.Before, offer.Reload = nil, ""
	case earlier >= 0:
		f.done(f.unanswered[earlier])
		return nil
	case !slices.Contains(f.unanswered, file):
		f.unanswered = append(f.unanswered[max(0, len(f.unanswered)+1-unansweredKept):], file)
	}
	return &offer
}

// watch keeps comparing the configuration file with the state until the channel ended is closed.
func (f *File) watch(ended <-chan struct{}) {
	f.client = replicaapi.NewClient(replicaapi.MemberOptions(f.r.Config))
	var compared *reference.File
	var revision uint64
	// The variable at is the time when the last comparison began. The variable rested is the
	// earliest time at which a change of the state may cause the next comparison.
	var at, rested time.Time
	// After a failed comparison, the next one waits until retryAt, but only while the replica
	// failedUnder is still the leader.
	var retryAt time.Time
	var failedUnder int
	for logged := false; ; {
		select {
		case <-ended:
			return
		case <-wait.Tick(fileEvery):
		}
		s, file := f.r.Status(), f.file.Load()
		if s == nil || s.Leader == 0 || s.Commands == 0 || s.DecidedAt == 0 {
			continue // the replica's state may be out of date
		}
		if s.Leader == failedUnder && time.Now().Before(retryAt) {
			continue
		}
		current := f.revision.published.Load()
		due := current != revision || f.status.Load().Differences > 0 && time.Since(at) > differencesEvery
		if file == compared && (!due || f.Followed.Load() && time.Now().Before(rested)) {
			continue
		}
		at = time.Now()
		err := f.compareFile(file, s.Leader)
		rest := min(fileRest*time.Since(at), longestRest)
		if err == nil {
			compared = f.done(file)
			revision = current
			rested = time.Now().Add(rest)
			logged = false
			continue
		}
		retryAt = time.Now().Add(min(max(rest, fileRetry), time.Second))
		failedUnder = s.Leader
		if errors.Is(err, errTryAgain) || errors.Is(err, admin.ErrStopping) {
			continue
		}
		if !logged {
			f.r.Log.Warn().Err(err).Msg("the changes in this replica's file are not in effect yet; the " +
				"replica keeps trying")
		}
		logged = true
		if s.Leader == f.r.Config.ID {
			f.Followed.Store(true) // let the market open without the file's changes
		}
	}
}

// errTryAgain means that the leader cannot take a file yet, or has been replaced. That is normal
// during a change of leader, so it is not logged.
var errTryAgain = errors.New("the leader cannot take the file now")

// compareFile compares the configuration file with the replicated state once. It asks the leader to
// make the changes that the file may make, and then publishes the remaining differences.
func (f *File) compareFile(file *reference.File, leader int) error {
	lastReload, err := admin.LastReload(f.r.Look, file.Replica)
	if err != nil {
		return err
	}
	offer := f.offer(file, lastReload)
	if offer == nil {
		return errTryAgain
	}
	state, err := reference.Read(f.r.Look, f.r.Config.Web.Quote, file.Data)
	if err != nil {
		return err
	}
	var planned []reference.Change
	answer := new(admin.Changes)
	if state.Managed {
		planned = state.Follow(*offer, f.r.Config)
	}
	sightings, err := state.NewSightings(*offer)
	if err != nil {
		return err
	}
	if state.Ignores(*file) {
		f.r.FollowOperators() // The file's operators count no longer.
	} else if len(planned) > 0 || len(sightings) > 0 || state.Managed && offer.Before != nil {
		if answer, err = f.offerFile(offer, leader); err != nil {
			return err
		}
	}
	if answer.Done > 0 {
		f.r.Log.Info().Int("changes", answer.Done).Str("first", answer.Overview()).
			Msg("this replica's file has changed the reference data")
		for _, warning := range answer.Warnings {
			f.r.Log.Warn().Msg(warning)
		}
	}
	if state.Managed && len(planned) == 0 && !f.superseded.Swap(true) {
		f.r.DropFileLogins()
	}
	f.Followed.Store(state.Managed)
	if state.Managed || state.Opened {
		return f.reportFile(state, file, planned, answer)
	}
	return nil
}

// offerFile asks the leader to make the file's changes, and returns the leader's answer. If this
// replica is the leader, it makes the changes itself.
func (f *File) offerFile(file *reference.File, leader int) (*admin.Changes, error) {
	if leader == f.r.Config.ID {
		answer, err := admin.Follow(f.r.Operated, *file)
		if errors.Is(err, admin.ErrUndecided) || errors.Is(err, admin.ErrStopping) {
			err = errTryAgain
		}
		return answer, err
	}
	a, err := f.sendFile(file, leader)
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

// sendFile sends the file to the leader, and waits for the answer. It returns errTryAgain as soon
// as that replica is no longer the leader, because a leader that stalls or is cut off closes no
// connection. No leader follows the abandoned offer after a newer reload (admin.Follow).
func (f *File) sendFile(file *reference.File, leader int) (*fasthttp.Response, error) {
	m, _ := f.r.Config.Member(leader)
	ctx, stop := wait.While(fileEvery, 0, errTryAgain, func() bool { return f.r.Status().Leader == leader })
	defer stop()
	return f.client.DoOnce(ctx, admin.FollowFile.Method(), f.r.Config.Inner(m), admin.FollowFile.Path(),
		admin.FileRequest(*file).Encode(), fileTimeout)
}

// Unwatched returns the file's reference data if watch does not run, and nil otherwise. In a
// simulation no goroutine watches the file, so the leader has to make the file's changes itself.
func (f *File) Unwatched() *reference.File {
	if f.watched {
		return nil
	}
	return f.file.Load()
}
