package server

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"sync/atomic"
	"time"

	"exchange/book"
	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/internal/disk"
	"exchange/internal/planted"
	"exchange/internal/replicaapi"
	"exchange/internal/state"
	"exchange/internal/store/oldids"

	"github.com/valyala/fasthttp"
)

const (
	// leftForJournal is how much of the disk stays free when ids are moved there.
	leftForJournal = 1 << 30
	// waitingInboxes is how many times the inbox's commands may wait for older ids.
	waitingInboxes = 8
)

// olderIDs connects package oldids with the replica.
type olderIDs struct {
	store *oldids.Store
	// The loop's: queue is for the commands of this replica's clients, again for Replica.lookAgain.
	queue, again *oldids.Queue
	// free is the room on the disk a moment ago, bytes.
	free atomic.Int64
	// spares are tables for the market; making: one more is being made.
	spares chan *book.IDTable
	making atomic.Bool
	// before is how many replicas write a sealed table before this one does.
	before atomic.Int32
	// warned: the log says, in this leadership, that ids cannot go to the disk.
	warned bool
}

func (r *Replica) openOlderIDs() {
	o, delay := r.host.ids, r.entry.Delay
	if o.Go != nil {
		delay = func(uint16, bool) {}
	}
	o.Stopping, o.Fail = func() bool { return r.loop.Stopping() }, r.fail
	o.Warn = func(err error) {
		r.log.Error().Err(err).Msg("older client ids cannot be read; check the disk")
	}
	o.Before = func() int { return int(r.ids.before.Load()) }
	r.ids.store, r.ids.spares = oldids.New(o), make(chan *book.IDTable, r.cfg.SpareIDTables())
	r.ids.queue = oldids.NewQueue(r.ids.store, oldids.QueueOptions{
		Most: waitingInboxes * r.cfg.Limits.InboxCommands, Delay: delay, Wake: func() { r.loop.Wake() },
	})
	r.ids.again = oldids.NewQueue(r.ids.store, oldids.QueueOptions{
		Most: 1, Delay: func(uint16, bool) {}, Wake: func() { r.loop.Wake() },
	})
}

// follow is called whenever the market has applied an entry, or is another one.
func (o *olderIDs) follow(m *book.Market) {
	o.queue.Follow(m)
	o.again.Follow(m)
}

// idsOnDisk says where a served replica has its older ids, and gets those that it lacks.
func idsOnDisk(c *config.Config) (o oldids.Options) {
	if dir := c.JournalDir(); dir != "" {
		o.Dir = filepath.Join(dir, config.IDsDir)
	}
	client := replicaapi.NewClient(replicaapi.MemberOptions(c))
	o.Peers = eachOther(c, func(m config.Member) oldids.Peer {
		return func(mark uint64) (io.ReadCloser, error) {
			file, err := client.Download(context.Background(), c.Inner(m), replicaapi.IDsPath+"?file="+oldids.Name(mark))
			if err != nil {
				return nil, fmt.Errorf("replica %d: %w", m.ID, err)
			}
			return file, nil
		}
	})
	return o
}

// idFile answers what idsOnDisk's peers ask.
func (r *Replica) idFile(q *fasthttp.Args) (io.WriterTo, error) {
	mark, is := oldids.MarkOf(string(q.Peek("file")))
	if !is {
		return nil, fmt.Errorf("%w: file: give a name like %s", replica.ErrRequest, oldids.Name(1))
	}
	file, err := r.ids.store.Open(mark)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", replica.ErrGone, err)
	}
	return sentOnce{file}, nil
}

// sentOnce is closed when it has been written.
type sentOnce struct{ file io.ReadCloser }

func (s sentOnce) WriteTo(w io.Writer) (int64, error) {
	defer s.file.Close()
	return io.Copy(w, s.file)
}

// watchIDFiles looks at the disk, and removes the files of earlier days, until the replica stops.
func (r *Replica) watchIDFiles() {
	dir := r.cfg.JournalDir()
	for ; dir != "" && !r.loop.Stopping(); time.Sleep(time.Second) {
		if free, _, err := disk.Space(dir); err == nil {
			r.ids.free.Store(int64(free))
		} else {
			r.ids.free.Store(1 << 62) // this system does not tell
		}
		if r.loop.Status().State { // else nobody knows which are needed
			r.ids.store.Prune(time.Now())
		}
	}
}

func (r *Replica) idsDue() int {
	bounds, _ := r.market.Bounds()
	return r.cfg.IDsDue(r.market.Resting(), bounds.ClientIDs)
}

// takeRequest gives a client's next command, behind the Recalls that it needs; nothing: none waits.
// The entry has room for so many bytes, and for one command at least.
func (r *Replica) takeRequest(room int) []book.Command {
	q := r.ids.queue
	if room >= book.MaxRecalledLen+book.MaxAddedLen() {
		if next := q.Next(); next != nil {
			return next
		}
	}
	for !q.Full() && r.entry.Take(&r.taken[0]) {
		if planted.Bug("older ids are not looked for") || !q.Delays(&r.taken[0]) {
			return r.taken[:]
		}
	}
	return nil
}

// makeSpares makes the further tables of ids before the replica serves. Each reserves gigabytes,
// which takes a collection, and all replicas would need it at the same command.
func (r *Replica) makeSpares() { r.addSpares(cap(r.ids.spares)) }

func (r *Replica) addSpares(count int) {
	state.Reserve(r.host.limits, func() {
		for range count {
			r.ids.spares <- book.NewIDTable(r.host.limits)
		}
	})
}

// prepareTable gives the market its next table of ids before that is needed. The replica keeps the
// spares until then, since the market may be replaced.
func (r *Replica) prepareTable() {
	o, m, due := &r.ids, r.market, r.idsDue()
	if soonSealed := due > 0 && m.NeedsSpare() && m.NewIDs() > due/2; !soonSealed && !m.NewDayNeedsSpare() {
		return
	}
	making := o.making.Load() // first: a table that is made arrives before this ends
	select {
	case t := <-o.spares:
		m.Spare(t)
	default:
		if !making {
			o.making.Store(true)
			o.store.Go(func() {
				r.addSpares(1)
				o.making.Store(false)
			})
		}
	}
}

// takeTurnToSeal says when this replica writes a sealed table. The leader is first, since it has to
// be done before it proposes ForgetIDs. Nobody waits once half of the next table is filled.
func (r *Replica) takeTurnToSeal() {
	if r.market.NewIDs() > r.idsDue()/2 {
		r.ids.store.Hurry()
	}
	before := 0
	if s := r.status.Load(); s != nil && !r.leader.Active() {
		for _, m := range r.cfg.Members {
			if m.ID != r.cfg.ID && (m.ID < r.cfg.ID || m.ID == s.Leader) {
				before++
			}
		}
	}
	r.ids.before.Store(int32(before))
}

// appendIDSteps appends the next step by which ids leave the memory (book/session_id_seal.go). Without room
// on the disk they stay, until limits.client_ids is reached.
func (r *Replica) appendIDSteps(queue []book.Command) []book.Command {
	m, o := r.market, &r.ids
	if t := m.Sealed(); t != nil && o.store.Has(t.Mark()) {
		queue = append(queue, book.Command{Kind: book.ForgetIDs, InSeq: t.Mark()})
	}
	due, ids := r.idsDue(), m.NewIDs()
	if due == 0 || ids < due || !m.MaySeal() {
		return queue
	}
	if o.queue.OnDisk()+ids <= r.cfg.Journal.IDsOnDisk && o.free.Load() >= int64(ids)*config.IDBytes+leftForJournal {
		queue = append(queue, book.Command{Kind: book.SealIDs})
	} else if !o.warned {
		o.warned = true
		r.log.Warn().Int("on_disk", o.queue.OnDisk()).Int64("free_bytes", o.free.Load()).
			Msg("client ids stay in memory until limits.client_ids is reached: free the journal's disk, or raise journal.ids_on_disk")
	}
	return queue
}
