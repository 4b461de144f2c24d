package ownfile

import (
	"slices"

	"exchange/internal/reference"
	"exchange/internal/replicaapi"
)

// After each comparison of its file with the state (watch.go), a replica reports the remaining
// differences in the server log, the status and the metrics.

// difference is an edit of the file that is not in effect.
type difference struct {
	key  reference.Key
	text string
	// deletedLogin is true for a login that the file no longer has, and that stays valid.
	deletedLogin bool
}

// reportFile replaces the differences of the entries that were compared.
func (f *File) reportFile(state *reference.State, file *reference.Data, compared func(reference.Key) bool) error {
	c, err := state.Compare(file)
	if err != nil {
		return err
	}
	c.Edits = slices.DeleteFunc(c.Edits, func(change reference.Change) bool {
		// A missing first schedule is no difference, because the leader is about to propose it.
		return change.Kind == reference.Schedule && change.From == nil || !compared(change.Key)
	})
	f.differences = slices.DeleteFunc(f.differences, func(d difference) bool { return compared(d.key) })
	f.differences = append(f.differences, differencesOf(state, c.Edits)...)
	f.unfiled = slices.DeleteFunc(f.unfiled, compared)
	for _, change := range c.Unfiled {
		// The file of a host that has joined need not ever have had logins, and nobody edits a
		// demo's.
		if compared(change.Key) && f.r.Config.Join == "" && !f.r.Config.TestMarket {
			f.unfiled = append(f.unfiled, change.Key)
		}
	}
	f.publishDifferences(textsOf(f.differences), f.unfiled)
	return nil
}

func differencesOf(state *reference.State, edits []reference.Change) (all []difference) {
	for _, c := range edits {
		d := difference{c.Key, c.Difference(), c.RemovesLogin() && state.Entry(c.Key) != nil}
		if d.deletedLogin {
			d.text += ", and stays valid"
		}
		all = append(all, d)
	}
	return all
}

// textsOf puts deleted logins first, so that a long list does not hide them.
func textsOf(all []difference) []string {
	var logins, others []string
	for _, d := range all {
		if d.deletedLogin {
			logins = append(logins, d.text)
		} else {
			others = append(others, d.text)
		}
	}
	return append(logins, others...)
}

func (f *File) publishDifferences(all []string, unfiled []reference.Key) {
	s := &replicaapi.ReferenceStatus{Differences: len(all), First: all[:min(len(all), differencesNamed)],
		Unfiled: len(unfiled)}
	for _, key := range unfiled[:min(len(unfiled), differencesNamed)] {
		s.FirstUnfiled = append(s.FirstUnfiled, key.String())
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
