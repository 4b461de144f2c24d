package server

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"time"

	"exchange/book"
	"exchange/consensus"
	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/records"
	"exchange/internal/server/leader"
	"exchange/internal/server/peers"
	"exchange/rdmaio"
)

// operated is a replica as an admin.Replica.
type operated struct{ r *Replica }

func (o operated) Config() *config.Config { return o.r.cfg }
func (o operated) NewRequest() uint64     { return rand.Uint64()>>1 + 1 }
func (o operated) Outdated() string       { return o.r.peers.Outdated() }
func (o operated) FeedSession() string {
	return o.ServedAs(cmp.Or(o.r.market.FeedSession(), o.r.cfg.FeedSession))
}
func (o operated) ServedAs(session string) string {
	return records.ServedAs(session, o.r.history)
}

func (o operated) Read(f func(m *book.Market, leads bool)) error {
	if !o.r.read(func() { f(o.r.market, o.r.leader.Active()) }) {
		return admin.ErrStopping
	}
	return nil
}

func (o operated) Propose(f func(*book.Market) ([]book.Command, error)) (err error) {
	if !o.r.do(func() { err = o.r.leader.Propose(f) }) {
		return admin.ErrStopping
	}
	return err
}

// switchoverLook is how often it is looked whether the leader has handed over. An earlier answer
// would take a processor from the clients, which are on their way to the next leader.
const switchoverLook = 15 * time.Millisecond

// HandOver asks consensus to hand over and waits until this replica has stepped down, or goes on
// leading. Orders that come meanwhile wait in the inbox; those that are not proposed any more get
// no answer here, as with any change of leader: their owners come to the next leader and send them
// again.
func (o operated) HandOver(to int) (_ *admin.Handover, err error) {
	r, done := o.r, &admin.Handover{From: o.r.cfg.ID}
	var s consensus.Status
	running := r.do(func() {
		if err = r.loop.Node().HandOver(rdmaio.NodeID(to)); err == nil {
			done.At, s = monotonic(), r.loop.Node().Status()
		}
	})
	done.To = int(s.Successor)
	for running && s.Successor != 0 {
		time.Sleep(switchoverLook)
		running = r.do(func() { s = r.loop.Node().Status() })
	}
	switch {
	case !running:
		return nil, admin.ErrStopping
	case err == nil && s.Role == consensus.Leader:
		return nil, errors.New("the leader stays the same: the other replica did not get all entries in time; try again")
	}
	return done, err
}

func (o operated) Edit() (admin.Editor, error) { return o.r.leader.Edit(o.r.do, o.NewRequest) }

// ConfirmClocks makes the leader's time that of a majority of the clocks, as they are now.
func (o operated) ConfirmClocks(earliest int64) (now int64, err error) {
	r := o.r
	if r.peers != nil {
		r.peers.ReadClocks()
	}
	err = leader.ErrNotLeader
	running := r.do(func() {
		if r.leader.Active() || r.lead.due {
			err = r.clock.Confirm(earliest - r.host.steady())
		}
	})
	if !running {
		return 0, admin.ErrStopping
	}
	if errors.Is(err, peers.ErrClocksBehind) {
		return 0, admin.ErrTimeGoesBack
	}
	return r.host.wall(), err
}
