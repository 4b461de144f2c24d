package server

import (
	"exchange/consensus/replica"
	"exchange/internal/state"
)

// A Virtual has no disk. A simulation that ends all replicas keeps the journal itself, and begins a
// new log on the state that the journal leads to.

// journaled is a replica that shows each payload before it executes it.
type journaled struct {
	*Replica
	executes func(index uint64, payload []byte)
}

func (j journaled) Apply(payload []byte) {
	j.executes(j.loop.Progress().Applied.Index, payload)
	j.Replica.Apply(payload)
}

// SetAside loads a journal whose last entry is poisoned, as a start does, and executes that entry
// with the command set aside. It is called before the first Turn, and returns the amended entry.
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
	v.r.Apply(amended) // not by the staged state, so that VirtualConfig.Applied is told
	return amended, nil
}
