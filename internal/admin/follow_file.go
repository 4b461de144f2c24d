package admin

import (
	"fmt"
	"net/url"

	"exchange/internal/reference"
)

// Follow bootstraps a market with the reference data in its leader's file. The audit log does not
// have these changes, because no operator makes them. The answer has the refused ones too.
func Follow(r Replica, f reference.File) (_ *Changes, err error) {
	e := new(edit)
	e.line, _ = newLine(r, url.Values{"operator": {fmt.Sprint("file of replica ", f.Replica)}}, "start", "")
	e.editor, err = r.Edit()
	if err != nil {
		return nil, err
	}
	defer e.editor.Close()
	state, err := readState(r, e.editor.Look, f.Data)
	if err != nil {
		return nil, err
	}
	planned := state.Follow(f)
	reference.MarkFiled(planned, f.Replica)
	planned = append(planned, state.EndOfRollout(f.Data)...)
	if err := e.preview(planned); err != nil {
		return nil, err
	}
	return &e.answer, e.decide(planned)
}
