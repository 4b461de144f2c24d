package reference

import (
	"cmp"
	"slices"
	"strings"

	"exchange/book"
)

// Releases up to 1.1.0 kept no past values of instruments, participants and calendars. But their
// audit log has the replaced values of each command that changed one entry:
//
//	instrument change ABC: done: max_qty 5 -> 9, collar 1% -> 2%
//	apply (change instrument ABC): done: max_qty 5 -> 9

// recallAudited is recall, and adds the past values that only the audit log has. It reads that log
// only if the notes leave a change unexplained.
func (s *State) recallAudited(changes []Change) error {
	if err := s.recall(changes); err != nil {
		return err
	}
	unexplained := slices.DeleteFunc(slices.Clone(changes), func(c Change) bool {
		return c.Action() != "change" || c.Kind.isLogin() || s.undoes(c.From, c.To).outdated
	})
	if len(unexplained) == 0 {
		return nil
	}
	var actions []book.Action
	if err := s.look(func(m *book.Market) { actions = m.Actions(nil) }); err != nil {
		return err
	}
	audited := auditedSettings(actions)
	for _, c := range unexplained {
		for _, setting := range c.Settings() {
			replaced := setting.Key + " " + cmp.Or(setting.To, "(not set)")
			if slices.Contains(audited[c.Key.String()], replaced) {
				s.pastValues[c.Key] = append(s.pastValues[c.Key], string(byCommand)+hashOfValue(setting.Key, setting.To))
			}
		}
	}
	return nil
}

// auditedSettings returns the replaced settings, like "max_qty 5", by the key of their entry.
func auditedSettings(actions []book.Action) map[string][]string {
	all := map[string][]string{}
	for _, a := range actions {
		settings, done := strings.CutPrefix(a.Result, "done: ")
		if !done {
			continue
		}
		key := strings.TrimSuffix(strings.TrimPrefix(a.Subject, "(change "), ")")
		if kind, named := strings.CutSuffix(a.Verb, " change"); named {
			key = kind + " " + a.Subject
		}
		for setting := range strings.SplitSeq(settings, ", ") {
			if replaced, _, changed := strings.Cut(setting, " -> "); changed {
				all[key] = append(all[key], replaced)
			}
		}
	}
	return all
}
