package ownfile

import (
	"fmt"
	"slices"
	"strings"

	"exchange/internal/admin"
	"exchange/internal/reference"
	"exchange/internal/replicaapi"
)

// After each comparison of its file with the state (watch.go), a replica reports the remaining
// differences in the server log, the status and the metrics.

// reportFile reports the differences, except for the planned changes, which the leader has made.
func (f *File) reportFile(state *reference.State, file *reference.File, planned []reference.Change,
	answer *admin.Changes) error {
	c, err := state.Compare(*file)
	if err != nil {
		return err
	}
	followed := map[reference.Key]bool{}
	for _, change := range planned {
		followed[change.Key] = change.Action() != ""
	}
	resolved := func(change reference.Change) bool {
		// A missing first schedule is no difference, because the leader is about to propose it.
		return followed[change.Key] || change.Kind == reference.Schedule && change.From == nil
	}
	c.Edits = slices.DeleteFunc(c.Edits, resolved)
	c.Outdated = slices.DeleteFunc(c.Outdated, resolved)
	if file.Before != nil && state.Managed {
		f.reportReload(file, c, answer)
	}
	if f.r.Config.Join != "" { // The file of a host that has joined need not ever have had logins.
		c.Unfiled = nil
	}
	f.publishDifferences(differencesOf(state, file.Data, c.Edits, answer), c.Unfiled)
	return nil
}

// reportReload logs the edits of a reload that have not taken effect.
func (f *File) reportReload(file *reference.File, c reference.Comparison, answer *admin.Changes) {
	var logins, edits []string
	var unchanged []reference.Kind
	for _, change := range slices.Concat(c.Edits, c.Outdated, c.Unfiled) {
		switch {
		case !file.AsksFor(&change):
			continue
		case change.RemovesLogin():
			logins = append(logins, change.Key.String())
		default:
			edits = append(edits, change.Difference())
		}
		if !slices.Contains(unchanged, change.Kind) {
			unchanged = append(unchanged, change.Kind)
		}
	}
	unchanged = slices.DeleteFunc(unchanged, func(k reference.Kind) bool {
		return slices.ContainsFunc(answer.Changes, func(made admin.Change) bool { return made.Kind == k.String() })
	})
	f.mu.Lock()
	f.unchanged = unchanged
	f.mu.Unlock()
	if len(logins) > 0 {
		f.r.Log.Warn().Strs("logins", logins).Msg("these logins were deleted from the file, but stay valid; " +
			"to end one, use exchange admin session remove, account remove or operator remove")
	}
	if len(edits) > 0 {
		f.r.Log.Warn().Int("edits", len(edits)).Strs("first", edits[:min(len(edits), differencesNamed)]).
			Msg("a reload does not make these edits; make them with exchange admin commands")
	}
}

// HadNoEffect reports whether a setting is a section of reference data in which the last reload has
// made none of the edits.
func (f *File) HadNoEffect(setting string) bool {
	if strings.HasPrefix(setting, "participant_") {
		setting = reference.Participant.Section()
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.ContainsFunc(f.unchanged, func(k reference.Kind) bool { return k.Section() == setting })
}

// differencesOf describes the edits of a file that are not in effect. Deleted logins come first, so
// that a long list does not hide them. Before cluster version 12 (book.ReferenceBehaviour), the
// state does not have all settings of a session. Under those versions, the participant is the only
// setting of a session that is compared.
func differencesOf(state *reference.State, file *reference.Data, edits []reference.Change,
	answer *admin.Changes) []string {
	var logins, others []string
	for _, c := range answer.Changes {
		if c.Refused != "" {
			others = append(others, fmt.Sprintf("%s (refused: %s)", c.Difference, c.Refused))
		}
	}
	for _, c := range edits {
		switch {
		case c.RemovesLogin() && state.Entry(c.Key) != nil:
			logins = append(logins, c.Difference()+", and stays valid")
		case state.Managed || c.Kind == reference.Instrument || c.To == nil || c.Problem != nil:
			others = append(others, c.Difference())
		}
	}
	for _, have := range state.ShutOut {
		e := file.Entry(have.Key)
		if !state.Managed && e != nil && e.Settings["participant"] != have.Settings["participant"] {
			others = append(others, fmt.Sprintf("%v: participant is %s, in the file %s",
				e.Key, have.Settings["participant"], e.Settings["participant"]))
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
