package admin

import (
	"slices"
	"strings"

	"exchange/internal/reference"
)

// planRollout plans the apply of a file that a tool such as Helm rolls out.
func planRollout(file *reference.Data) plan {
	return plan{data: file, wholeFile: true, changes: func(s *reference.State, a *Changes) ([]reference.Change, error) {
		r, err := s.Rollout(file)
		if err != nil {
			return nil, err
		}
		if len(r.Overridden) > 0 {
			a.Warnings = append(a.Warnings, "commands have changed entries since the file was applied, and "+
				"these changes stay ("+someOf(keysOf(r.Overridden))+"); make them in the file too")
		}
		why := []string{s.Sweeping(r.Changes), s.AtRisk(r.Changes)}
		if len(r.Dropped) > 0 {
			why = append(why, "the file no longer has a whole section, whose logins would end ("+
				someOf(keysOf(r.Dropped))+")")
		}
		a.NeedsYes = strings.Join(slices.DeleteFunc(why, func(reason string) bool { return reason == "" }), ", and ")
		return s.GivePrices(r.Changes), nil
	}}
}

func keysOf(changes []reference.Change) (keys []string) {
	for _, c := range changes {
		keys = append(keys, c.Key.String())
	}
	return keys
}
