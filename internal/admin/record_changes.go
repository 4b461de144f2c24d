package admin

import (
	"cmp"
	"strings"

	"exchange/book"
)

// The audit log has each change of reference data with its new values. One short change stands in
// the line of its operation. Otherwise each change gets lines of its own, with the verb add, change
// or remove. The values are always proposed before the change, because the leader may die between
// the two.

// recordedText is Change.text without anything that looks like a secret. CheckSecrets does not
// cover the values in a file.
func (c *Change) recordedText(title string) string { return withoutSecrets(c.text(title)) }

// notes returns the change's own lines. A long text continues in further lines.
func (c *Change) notes(operator string) (all []book.Record) {
	note := book.ActionNote{Operator: operator, Verb: c.Action, Refused: c.Refused != "",
		Subject: withoutSecrets(strings.TrimSpace(c.Kind + " " + c.Name))}
	text := cmp.Or(c.Refused, strings.TrimPrefix(c.recordedText(""), ": "), "done")
	for text = fitted(text, len(text)); text != ""; {
		note.Result = brief(text)
		if comma := strings.LastIndexByte(note.Result, ','); comma >= 0 && note.Result != text {
			note.Result = note.Result[:comma+1]
		}
		all = append(all, note)
		text = strings.TrimSpace(text[len(note.Result):])
	}
	return all
}

// beginChanges puts the operation's line on record, and decides where its changes are recorded.
func (e *edit) beginChanges() error {
	a, subject := &e.answer, e.note.Subject
	e.itemized = len(a.Changes) > 1 || a.Left > 0
	if len(a.Changes) == 1 && !e.itemized {
		withValues := a.Changes[0].recordedText(subject)
		e.itemized = len(withValues)+len("done") > briefLen
		if !e.itemized {
			e.note.Subject = brief(withValues) // The result replaces this subject.
		}
	}
	err := e.begin()
	e.note.Subject = subject
	return err
}

// completeChanges puts the operation's result on record.
func (e *edit) completeChanges() {
	a := &e.answer
	result := a.Summary()
	if !e.itemized && a.Done == 1 {
		result = a.Changes[0].recordedText("done")
	}
	e.complete(result, int64(a.Orders))
}

// itemize gives lines to a change whose outcome is known already. If that fails, the leader has
// changed, and the operation's line shows that its result is not on record.
func (e *edit) itemize(c Change) {
	_, _ = e.editor.Decide(c.notes(e.note.Operator))
}
