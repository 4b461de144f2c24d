package ownfile

import (
	"errors"
	"fmt"
	"strings"

	"exchange/internal/config"
	"exchange/internal/reference"
)

// CheckReload returns the reference data of a reloaded file. It refuses an edit that the state
// lacks, because whoever has deleted a login from the file must not believe that it has ended. The
// file may be older than any number of commands.
func (f *File) CheckReload(cfg *config.Config) (*reference.Data, error) {
	before, now := f.file.Load().Data, reference.OfConfig(cfg)
	if before.Equal(now) {
		return now, nil
	}
	state, err := f.readState(now)
	if err != nil || !state.Managed {
		return nil, errors.New("the file's reference data was edited, and this replica cannot compare it with " +
			"the cluster's now; restart the replica, and change a running market with exchange admin apply")
	}
	edits := textsOf(differencesOf(state, state.Unapplied(before, now)))
	if len(edits) == 0 {
		return now, nil
	}
	if more := len(edits) - differencesNamed; more > 0 {
		edits = append(edits[:differencesNamed], fmt.Sprintf("and %d more", more))
	}
	return nil, fmt.Errorf("the file's reference data was edited, but a file only bootstraps the market (%s); "+
		"make these changes with exchange admin apply, or with a command such as exchange admin operator remove, "+
		"and reload again", strings.Join(edits, "; "))
}

// Reloaded stores the result of CheckReload, for the following comparisons.
func (f *File) Reloaded(data *reference.Data) {
	f.file.Store(&reference.File{Replica: f.r.Config.ID, Data: data})
	f.changes.addAll()
}
