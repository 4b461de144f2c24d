package server

import (
	"exchange/consensus/replica"
	"exchange/internal/state"
)

// A Virtual (a replica in a simulation) has no disk. A simulation that stops all replicas therefore
// keeps the journal itself. It later replays that journal, and begins a new log from the resulting
// state.

// journaled is a Replica that passes each entry's index and payload to the callback
// journaled.executes, before it applies the entry.
type journaled struct {
	*Replica
	executes func(index uint64, payload []byte)
}

func (j journaled) Apply(payload []byte) {
	j.executes(j.loop.Progress().Applied.Index, payload)
	j.Replica.Apply(payload)
}

// SetAside loads a journal, as a starting replica does. The journal's last entry has a command that
// crashes replicas, which p describes. SetAside rewrites that entry so that the command is skipped,
// applies the rewritten entry, and returns it. It must be called before the first call of Turn.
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
	v.r.Apply(amended) // unlike s.Apply, this reports the entry to VirtualConfig.Applied
	return amended, nil
}
