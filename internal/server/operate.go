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
	"exchange/internal/logon"
	"exchange/internal/records"
	"exchange/internal/server/leader"
	"exchange/rdmaio"
)

// operated implements admin.Replica, through which operators' actions reach the replica.
type operated struct{ r *Replica }

func (o operated) Config() *config.Config { return o.r.cfg }
func (o operated) Role() logon.Role       { return logon.Admin }
func (o operated) NewRequest() uint64     { return rand.Uint64()>>1 + 1 }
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

// switchoverPollEvery is how often HandOver checks whether the handover is complete. It is long on
// purpose. An earlier answer to the operator would use a processor just when the clients reconnect
// to the next leader.
const switchoverPollEvery = 15 * time.Millisecond

// HandOver asks package consensus to pass the leadership to the replica with the given id. If the
// id is 0, that package chooses a follower. HandOver waits until this replica has stepped down, or
// until the handover has failed. Orders that arrive meanwhile wait in the gateway's queue. If this
// replica serves clients only as the leader, it does not answer those orders, and the clients send
// them again to the next leader.
func (o operated) HandOver(to int) (_ *admin.Handover, err error) {
	r, done := o.r, &admin.Handover{From: o.r.cfg.ID}
	var s consensus.Status
	running := r.do(func() {
		if err = r.loop.Node().HandOver(rdmaio.NodeID(to)); err == nil {
			done.At = monotonic()
			s = r.loop.Node().Status()
		}
	})
	done.To = int(s.Successor)
	for running && s.Successor != 0 {
		time.Sleep(switchoverPollEvery)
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

// ConfirmClocks reads the voters' clocks, and sets the leader's time to the time on which a
// majority agrees. It fails if this replica is not the leader, or if no majority agrees. The
// returned time is in ns since the Unix epoch.
func (o operated) ConfirmClocks() (now int64, err error) {
	r := o.r
	if r.peers != nil {
		r.peers.ReadClocks()
	}
	err = leader.ErrNotLeader
	running := r.do(func() {
		if r.leader.Active() || r.lead.due {
			err = r.clock.Confirm()
		}
	})
	if !running {
		return 0, admin.ErrStopping
	}
	return r.host.wall(), err
}
