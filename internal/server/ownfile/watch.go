// Package ownfile compares the reference data in a replica's own configuration file with the
// replicated state, whenever either of them changes.
//
//  1. If the market is yet to be bootstrapped, the leader adds the entries of its own file
//     (reference.State.Follow). No file changes the reference data after that.
//  2. The remaining differences are reported (report.go).
//  3. A reload is refused if the file has an edit that the state lacks (reload.go).
//
// A leader follows its file before it opens the market. So clients may be waiting for the
// comparison of a replica that has just become the leader, and no pause before a retry may outlast
// a change of leader.
package ownfile

import (
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/reference"
	"exchange/internal/replicaapi"
	"exchange/internal/wait"

	"github.com/rs/zerolog"
)

const (
	// fileEvery is how often watch checks whether it can make a comparison that is due.
	fileEvery = 20 * time.Millisecond
	// Comparisons must not take much of the replica's time. So once the file's changes have been
	// made, watch pauses after each comparison before it compares the same file again. The
	// pause is fileRest times as long as the comparison took, but at most longestRest.
	fileRest    = 4
	longestRest = 5 * time.Second
	// fileRetry is the shortest pause after a failed comparison.
	fileRetry = 100 * time.Millisecond
	// differencesEvery is how often the comparison is repeated while there are differences. Some
	// changes become possible only when open orders have ended.
	differencesEvery = 30 * time.Second
	// differencesNamed is how many items the server log and the status show of a long list, such as
	// the list of differences.
	differencesNamed = 10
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
	// The field changes says what must be compared with the state again.
	changes changes
	// The flag watched is true if watch runs. It is set before the replica's main loop starts.
	watched bool
	// Delay is how many more calls of Unwatched return nil. With it, a simulated leader waits for
	// the file as a real one waits for watch.
	Delay int
	// Followed is true once the changes from the file have been made since the replica
	// started. A leader also sets the flag after a failed attempt, so that the market can open.
	Followed atomic.Bool
	status   atomic.Pointer[replicaapi.ReferenceStatus]
	// The flag superseded is true once only the state decides which sessions and accounts may log
	// on. Only watch uses it.
	superseded bool
	// The flag settled is true while the file can give the market nothing more, so that changed
	// entries can be compared by themselves. The lists have the results so far. Only watch uses
	// these fields.
	settled     bool
	differences []difference
	unfiled     []reference.Key
}

// New takes the reference data from the replica's configuration.
func New(r Replica) *File {
	f, cfg := &File{r: r}, r.Config
	f.file.Store(&reference.File{Replica: cfg.ID, Data: reference.OfConfig(cfg)})
	f.status.Store(new(replicaapi.ReferenceStatus))
	f.changes.wake = make(chan struct{}, 1)
	f.changes.addAll()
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

// watch keeps comparing the configuration file with the state until the channel ended is closed.
func (f *File) watch(ended <-chan struct{}) {
	var compared *reference.File
	// The variable rested is the earliest time at which a change of the state may cause the next
	// comparison. The channel again delivers when the differences are due to be checked.
	var rested time.Time
	var again <-chan time.Time
	// After a failed comparison, the next one waits until retryAt, but only while the replica
	// failedUnder is still the leader.
	var retryAt time.Time
	var failedUnder int
	for due, logged := false, false; ; {
		if !due {
			select {
			case <-ended:
			case <-f.changes.wake:
			case <-again:
				again = nil
				f.changes.addAll()
			}
			due = true
		}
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
		if file == compared && f.Followed.Load() && time.Now().Before(rested) {
			continue
		}
		at := time.Now()
		err := f.compare(file, s.Leader)
		rest := min(fileRest*time.Since(at), longestRest)
		if err == nil {
			compared, due, logged = file, false, false
			rested = time.Now().Add(rest)
			if again == nil && len(f.differences) > 0 {
				again = time.After(differencesEvery)
			}
			continue
		}
		f.changes.addAll()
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

// errTryAgain means that the market is being bootstrapped by another replica, or that this replica
// has lost the leadership. That is normal, so it is not logged.
var errTryAgain = errors.New("this replica cannot bootstrap the market now")

// compare compares what has changed since the last comparison.
func (f *File) compare(file *reference.File, leader int) error {
	keys, all := f.changes.take()
	if all || !f.settled {
		return f.compareFile(file, leader)
	}
	part := file.Data.Only(keys)
	state, err := reference.ReadPart(f.r.Look, f.r.Config.Web.Quote, part, reference.PartWith(keys))
	if err != nil {
		return err
	}
	f.r.FollowOperators()
	return f.reportFile(state, part, func(key reference.Key) bool { return slices.Contains(keys, key) })
}

// compareFile compares the configuration file with the replicated state once, and publishes the
// differences. Before that, the leader of a new market adds the file's entries.
func (f *File) compareFile(file *reference.File, leader int) error {
	state, err := f.readState(file.Data)
	if err == nil && state.TakesFile() {
		if err = f.bootstrap(file, leader); err == nil {
			state, err = f.readState(file.Data)
		}
	}
	if err != nil {
		return err
	}
	if state.Managed && !f.superseded {
		f.superseded = true
		f.r.DropFileLogins()
	}
	f.r.FollowOperators() // The file's operators count only until the market is bootstrapped.
	f.Followed.Store(state.Managed)
	f.settled = state.Managed && len(state.ShutOut) == 0
	if state.Managed {
		return f.reportFile(state, file.Data, func(reference.Key) bool { return true })
	}
	return nil
}

func (f *File) readState(file *reference.Data) (*reference.State, error) {
	return reference.Read(f.r.Look, f.r.Config.Web.Quote, file)
}

// bootstrap adds the entries of the file, if this replica is the leader.
func (f *File) bootstrap(file *reference.File, leader int) error {
	if leader != f.r.Config.ID {
		return errTryAgain
	}
	answer, err := admin.Follow(f.r.Operated, *file)
	if errors.Is(err, admin.ErrUndecided) {
		return errTryAgain
	} else if err != nil {
		return err
	}
	f.Followed.Store(true)
	if answer.Done > 0 {
		f.r.Log.Info().Int("changes", answer.Done).Str("first", answer.Overview()).
			Msg("this replica's file has given the market its first reference data")
	}
	for _, c := range answer.Changes {
		if c.Refused != "" {
			f.r.Log.Error().Str("reason", c.Refused).Msgf("the market opens without the file's %s %s; "+
				"add it with exchange admin", c.Kind, c.Name)
		}
	}
	return nil
}

// Unwatched returns the file's reference data if watch does not run, and nil otherwise. In a
// simulation no goroutine watches the file, so the leader has to make the file's changes itself.
func (f *File) Unwatched() *reference.File {
	if f.watched {
		return nil
	}
	if f.Delay > 0 {
		f.Delay--
		return nil
	}
	return f.file.Load()
}
