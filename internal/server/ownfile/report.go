package ownfile

import (
	"slices"

	"exchange/internal/reference"
	"exchange/internal/replicaapi"
)

// After each comparison of its file with the state (watch.go), a replica reports the remaining
// differences in the server log, the status and the metrics.

func (f *File) reportFile(state *reference.State, file *reference.Data) error {
	c, err := state.Compare(file)
	if err != nil {
		return err
	}
	c.Edits = slices.DeleteFunc(c.Edits, func(change reference.Change) bool {
		// A missing first schedule is no difference, because the leader is about to propose it.
		return change.Kind == reference.Schedule && change.From == nil
	})
	// The file of a host that has joined need not ever have had logins, and nobody edits a demo's.
	if f.r.Config.Join != "" || f.r.Config.TestMarket {
		c.Unfiled = nil
	}
	f.publishDifferences(differencesOf(state, c.Edits), c.Unfiled)
	return nil
}

// differencesOf describes the edits of a file that are not in effect. Deleted logins come first, so
// that a long list does not hide them.
func differencesOf(state *reference.State, edits []reference.Change) []string {
	var logins, others []string
	for _, c := range edits {
		if c.RemovesLogin() && state.Entry(c.Key) != nil {
			logins = append(logins, c.Difference()+", and stays valid")
		} else {
			others = append(others, c.Difference())
		}
	}
	return append(logins, others...)
}

func (f *File) publishDifferences(all []string, unfiled []reference.Change) {
	s := &replicaapi.ReferenceStatus{Differences: len(all), First: all[:min(len(all), differencesNamed)],
		Unfiled: len(unfiled)}
	for _, c := range unfiled[:min(len(unfiled), differencesNamed)] {
		s.FirstUnfiled = append(s.FirstUnfiled, c.Key.String())
	}
	if len(all) > 0 {
		s.Advice = replicaapi.ReferenceAdvice("FILE")
	}
	switch old := f.status.Swap(s); {
	case old.Differences == s.Differences && slices.Equal(old.First, s.First):
	case len(all) == 0:
		f.r.Log.Info().Msg("no edit of this replica's file is waiting any more")
	default:
		f.r.Log.Warn().Int("differences", s.Differences).Strs("first", s.First).
			Msg("this replica's file differs from the cluster's reference data, which is in effect; " + s.Advice)
	}
}
