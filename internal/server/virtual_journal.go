package server

import (
	"exchange/consensus/replica"
	"exchange/internal/state"
)

// A Virtual has no disk. A simulation that stops all replicas therefore keeps the journal itself.
// It later replays that journal, and begins a new log from the resulting state.

// journaled is a Replica that calls the function executes with each entry's payload, before it
// applies the entry.
type journaled struct {
	*Replica
	executes func(index uint64, payload []byte)
}

func (j journaled) Apply(payload []byte) {
	j.executes(j.loop.Progress().Applied.Index, payload)
	j.Replica.Apply(payload)
}

// SetAside loads a journal whose last entry has a poisoned command, as a starting replica does. It
// then executes that entry with the command set aside, and returns the amended entry. It must be
// called before the first Turn.
func (v *Virtual) SetAside(journal [][]byte, p replica.Poison) (amended []byte, err error) {
	defer state.PanicAsError(&err)
	s, last := v.r.Stage().(*staged), journal[len(journal)-1]
	s.BeginEmpty()
	for _, payload := range journal[:len(journal)-1] {
		if err := s.Apply(payload); err != nil {
			return nil, err
		}
	}
	p.Text = s.Describe(last, p.Command)
	if amended, err = s.Amend(last, p); err != nil {
		return nil, err
	}
	if err := s.Install(); err != nil {
		return nil, err
	}
	v.r.Apply(amended) // apply it after Install, so that VirtualConfig.Applied is called
	return amended, nil
}
