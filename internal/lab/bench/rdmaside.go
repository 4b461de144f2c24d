package bench

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"unsafe"

	"exchange/rdmaio"
)

// rdmaSide is one process of the benchmark: a provider with two regions, and for each a pair to
// each other process.
type rdmaSide struct {
	provider rdmaio.Provider
	mem      [2][]byte
	local    []byte
	cq       rdmaio.CompletionQueue
	pairs    [2][5]rdmaio.QueuePair
	offset   uint64
	wr       rdmaio.WorkRequest // kept, so that an operation allocates nothing
	done     [2]rdmaio.Completion
}

func newRDMASide(s member) (*rdmaSide, error) {
	p, err := s.openProvider(nil)
	if err != nil {
		return nil, err
	}
	r := &rdmaSide{provider: p}
	for i, size := range rdmaRegions {
		region, err := p.Register(rdmaio.PD(i), size)
		if err != nil {
			return nil, err
		}
		r.mem[i] = region.Bytes()
	}
	r.local, err = p.AllocLocal(1 << 16)
	if err != nil {
		return nil, err
	}
	r.cq, err = p.CreateCQ(1024)
	if err != nil {
		return nil, err
	}
	for _, m := range s.Config.Members {
		for i := range rdmaRegions {
			if m.ID == s.ID {
				continue
			}
			r.pairs[i][m.ID], err = p.Connect(rdmaio.NodeID(m.ID), rdmaio.PD(i), r.cq)
			if err != nil {
				return nil, err
			}
		}
	}
	return r, nil
}

func (r *rdmaSide) poll() {
	var e [8]rdmaio.AsyncEvent
	r.provider.PollAsync(e[:])
}

// waitReady waits until the pairs to all other processes are ready.
func (r *rdmaSide) waitReady(ctx context.Context) error {
	return poll(ctx, "the queue pairs", func() (bool, error) {
		r.poll()
		return !slices.ContainsFunc(append(r.pairs[0][:], r.pairs[1][:]...), func(q rdmaio.QueuePair) bool {
			return q != nil && q.State() != rdmaio.StateReady
		}), nil
	})
}

// writeBoth is the operation measured: a write to processes 2 and 3 until both are complete.
func (r *rdmaSide) writeBoth(size int) error {
	wr := &r.wr
	wr.Opcode, wr.RemoteOffset, wr.Local = rdmaio.Write, r.offset, r.local[:size]
	r.offset += uint64(size)
	if r.offset > rdmaRegion-2048 {
		r.offset = 0
	}
	if err := r.pairs[0][2].PostSend(wr); err != nil {
		return err
	}
	if err := r.pairs[0][3].PostSend(wr); err != nil {
		return err
	}
	for n := 0; n < 2; {
		n += r.cq.Poll(r.done[n:])
	}
	if r.done[0].Status != rdmaio.Success || r.done[1].Status != rdmaio.Success {
		return errors.New("a write failed")
	}
	return nil
}

// word is the first of a region, which a loop that looks at it reads.
func (r *rdmaSide) word(region int) uint64 {
	return atomic.LoadUint64((*uint64)(unsafe.Pointer(&r.mem[region][0])))
}
