// Package contract implements the rules of package rdmaio that are the same for every transport. It
// checks calls and work requests, and queues completions and events until they are polled. Its
// types are not safe for concurrent use: only the owner loop may use them.
package contract

import (
	"fmt"
	"slices"

	"exchange/rdmaio"
)

// MaxLocalAllocs is the maximum number of successful AllocLocal calls on one Provider.
const MaxLocalAllocs = 64

// CheckIDs checks the ids and the incarnation in a transport's configuration. name is the
// transport's name, for error messages.
func CheckIDs(name string, local rdmaio.NodeID, incarnation uint64, peers []rdmaio.NodeID) error {
	if local < 1 || local > rdmaio.MaxNodes {
		return fmt.Errorf("%s: id %d: ids are 1 to %d", name, local, rdmaio.MaxNodes)
	}
	if incarnation == 0 {
		return fmt.Errorf("%s: incarnation 0: incarnations count from 1", name)
	}
	for _, id := range peers {
		if id < 1 || id > rdmaio.MaxNodes {
			return fmt.Errorf("%s: peer %d: ids are 1 to %d", name, id, rdmaio.MaxNodes)
		}
	}
	return nil
}

// Setup checks the calls that set up a Provider, and records the regions, local memory and pairs
// that the Provider has created.
type Setup struct {
	Name      string // the transport's name, for error messages
	Local     rdmaio.NodeID
	Peers     []rdmaio.NodeID // may include Local
	MaxRegion int             // in bytes
	Closed    func() bool

	pieces     [][]byte // the memory that Register and AllocLocal have returned
	locals     int
	registered [rdmaio.MaxPDs]bool
	connected  [rdmaio.MaxNodes + 1][rdmaio.MaxPDs]bool
}

// AddPeer checks a call of rdmaio.Directory.SetPeer, and allows pairs to the peer.
func (s *Setup) AddPeer(id rdmaio.NodeID) error {
	switch {
	case s.Closed():
		return rdmaio.ErrClosed
	case id < 1 || id > rdmaio.MaxNodes || id == s.Local:
		return s.errorf("peer %d: ids are 1 to %d, and %d is this process", id, rdmaio.MaxNodes, s.Local)
	case !slices.Contains(s.Peers, id):
		s.Peers = append(slices.Clip(s.Peers), id)
	}
	return nil
}

// Allocator returns at least size bytes of zeroed, page-aligned memory.
type Allocator func(size int) ([]byte, error)

type region struct {
	pd    rdmaio.PD
	bytes []byte
}

func (r *region) Bytes() []byte { return r.bytes }
func (r *region) PD() rdmaio.PD { return r.pd }

// Register implements rdmaio.Provider.Register. It calls allocate only if the arguments are valid.
func (s *Setup) Register(pd rdmaio.PD, size int, allocate Allocator) (rdmaio.MemoryRegion, error) {
	switch {
	case s.Closed():
		return nil, rdmaio.ErrClosed
	case pd >= rdmaio.MaxPDs:
		return nil, s.errorf("register: protection domain %d: there are only %d, counted from 0", pd, rdmaio.MaxPDs)
	case s.registered[pd]:
		return nil, s.errorf("register: protection domain %d already has its region", pd)
	case size <= 0 || size > s.MaxRegion:
		return nil, s.errorf("register: %d bytes: a region has 1 to %d", size, s.MaxRegion)
	}
	mem, err := allocate(size)
	if err != nil {
		return nil, s.errorf("register %d bytes: %w", size, err)
	}
	s.pieces = append(s.pieces, mem[:size])
	s.registered[pd] = true
	return &region{pd, mem[:size:size]}, nil
}

// AllocLocal implements rdmaio.Provider.AllocLocal. It calls allocate only if the size is valid and
// MaxLocalAllocs has not been reached.
func (s *Setup) AllocLocal(size int, allocate Allocator) ([]byte, error) {
	switch {
	case s.Closed():
		return nil, rdmaio.ErrClosed
	case size <= 0:
		return nil, s.errorf("local memory of %d bytes: allocate at least one", size)
	case s.locals == MaxLocalAllocs:
		return nil, s.errorf("local memory: more than %d allocations: allocate larger pieces", MaxLocalAllocs)
	}
	mem, err := allocate(size)
	if err != nil {
		return nil, s.errorf("local memory of %d bytes: %w", size, err)
	}
	s.pieces = append(s.pieces, mem[:size])
	s.locals++
	return mem[:size:size], nil
}

// CheckCQ checks a call of rdmaio.Provider.CreateCQ.
func (s *Setup) CheckCQ(depth int) error {
	switch {
	case s.Closed():
		return rdmaio.ErrClosed
	case depth <= 0:
		return s.errorf("completion queue of depth %d: the depth must be at least 1", depth)
	}
	return nil
}

// CheckConnect checks a call of rdmaio.Provider.Connect. ownCQ must be true if the completion queue
// was created by the same Provider.
func (s *Setup) CheckConnect(peer rdmaio.NodeID, pd rdmaio.PD, ownCQ bool) error {
	switch {
	case s.Closed():
		return rdmaio.ErrClosed
	case peer == s.Local || !slices.Contains(s.Peers, peer):
		return s.errorf("connect: %d is not a peer of process %d", peer, s.Local)
	case pd >= rdmaio.MaxPDs || !s.registered[pd]:
		return s.errorf("connect: protection domain %d has no region: register it first", pd)
	case !ownCQ:
		return s.errorf("connect: the completion queue belongs to another provider")
	case s.connected[peer][pd]:
		return s.errorf("connect: peer %d is already connected in protection domain %d", peer, pd)
	}
	return nil
}

// AddPair records that the Provider has created its end of a pair.
func (s *Setup) AddPair(peer rdmaio.NodeID, pd rdmaio.PD) { s.connected[peer][pd] = true }

// PieceOf returns the region or the block of local memory that contains b, or nil if there is none.
func (s *Setup) PieceOf(b []byte) []byte {
	for _, piece := range s.pieces {
		if Inside(b, piece) {
			return piece
		}
	}
	return nil
}

func (s *Setup) errorf(format string, args ...any) error {
	return fmt.Errorf(s.Name+": "+format, args...)
}
