package server

import (
	"slices"
	"sync"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/gateway"
	"exchange/internal/logon"
	"exchange/internal/server/leader"
)

// followLogons lets those log on whom a market admits that has just been installed. The loop's.
func (r *Replica) followLogons() {
	for n := 1; n <= r.market.NumSessions(); n++ {
		r.entry.Directory().FollowLogon(r.market, uint16(n))
	}
	r.entry.Directory().Keys().Follow(r.market)
	r.operators.follow(r.market)
}

// followLogonChanges does the same for what a command has changed.
func (r *Replica) followLogonChanges(c *book.Command, events []book.Event) {
	if c.Kind != book.RecordPart && c.Kind != book.AddSession {
		return
	}
	keysChanged := false
	for i := range events {
		switch e := &events[i]; {
		case e.Kind == book.SessionAdded:
			r.entry.Directory().FollowLogon(r.market, e.Session)
		case e.Kind == book.ReferenceChanged && e.Code == book.OfSession:
			r.entry.Directory().FollowLogon(r.market, uint16(e.Qty))
		case e.Kind == book.ParticipantAdded:
			r.followReplacedOwners()
		case changesOperator(*e):
			r.operators.follow(r.market)
		case e.Kind == book.ReferenceChanged && e.Code == book.OfAPIKey:
			keysChanged = true
		}
	}
	if keysChanged {
		r.entry.Directory().Keys().Follow(r.market)
	}
}

// followReplacedOwners tells the gateways whose sessions belong to an earlier holder of a name.
func (r *Replica) followReplacedOwners() {
	m := r.market
	for n := uint16(1); int(n) <= m.NumSessions(); n++ {
		if m.SessionRetired(n) && m.ParticipantEntry(m.Session(n).Participant).Replaced {
			r.entry.Directory().FollowLogon(m, n)
		}
	}
}

func changesOperator(e book.Event) bool {
	return e.Kind == book.ReferenceChanged && e.Code == book.OfOperator
}

// readmit takes another file for all who have no settings in the state. The loop's.
func (r *Replica) readmit(file *config.Config) {
	if !r.file.superseded.Load() {
		r.entry.Directory().Readmit(file.FIXSessions, file.OUCHAccounts)
	}
	r.operators.setFile(file.Operators)
	r.operators.follow(r.market)
}

// operatorLogins are those who may log in to the port admin: the operators of the newest state that
// this replica has, and those of its file that this state has never had. So a replica without a
// state admits all of its file, and a new name in the file is a way in when nobody knows a
// password.
type operatorLogins struct {
	*gateway.Operators

	mu   sync.Mutex
	file []logon.Operator
}

// setFile takes the operators of a file. They count from the next follow on.
func (o *operatorLogins) setFile(all []logon.Operator) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.file = all
}

// follow takes the operators of a market. The market's owner calls it: the loop, or the goroutine
// that loads a state.
func (o *operatorLogins) follow(m *book.Market) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.Admit(m.Operators(), slices.DeleteFunc(slices.Clone(o.file), func(of logon.Operator) bool {
		return leader.HadOperator(m, of.Name)
	}))
}
