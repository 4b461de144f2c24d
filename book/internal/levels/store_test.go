package levels

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"exchange/book/internal/clientid"
)

func name(s string) (id clientid.ID) {
	copy(id[:], s)
	return id
}

// countLeaves walks the radix tree that indexes the price levels of l, and returns how many levels
// and nodes the tree has.
func (p *nodePool) countLeaves(l *Ladder) (levels, nodes int) {
	var walk func(n, height uint32)
	walk = func(n, height uint32) {
		nodes++
		for d := range p.nodes[n].child {
			child := p.nodes[n].child[d]
			if (child != 0) != (p.nodes[n].present>>d&1 == 1) {
				panic("a node's bit and child disagree")
			}
			if child == 0 {
				continue
			}
			if height == 1 {
				levels++
			} else {
				walk(child, height-1)
			}
		}
	}
	if l.height > 0 {
		walk(l.root, l.height)
	}
	return levels, nodes
}

// The test adds, renames and removes orders at random. No slot, level or node may leak, and the
// indexes must agree with the open orders. The tests of package book check the levels' queues and
// sums.
func TestStoreLosesNothing(t *testing.T) {
	r, s := rand.New(rand.NewPCG(1, 2)), NewStore(300, 4000, 2, new(Store))
	s.AddInstrument()
	s.AddInstrument()
	var open []uint32
	for n := range uint64(4000) {
		switch k := r.IntN(max(1, len(open))); {
		case len(open) == 0 || len(open) < 300 && r.IntN(100) < []int{70, 25}[n/1000%2]:
			id, ladder := name(fmt.Sprint("o", n)), uint8(r.IntN(Ladders)*r.IntN(2))
			slot, o := s.Take(uint16(1+r.IntN(3)), &id)
			o.ID, o.Open, o.Instrument, o.Marks, *s.Terms(slot) = n, 5, uint16(1+r.IntN(2)), HasTerms|Unseen*Marks(min(r.IntN(4), 1)), Terms{}
			s.SetExpire(slot, r.Int64N(20))
			s.Enqueue(slot, ladder, r.Int64N(9)<<(r.IntN(3)*12), n)
			open = append(open, slot)
		case r.IntN(4) == 0:
			id := name(fmt.Sprint("r", n))
			s.Rename(open[k], &id)
			s.SetExpire(open[k], r.Int64N(20))
		default:
			s.Dequeue(open[k], n)
			s.Release(open[k])
			open = slices.Delete(open, k, k+1)
		}
		if err := errors.Join(s.checkPools(len(open)), s.checkIndexes(open)); err != nil {
			t.Fatalf("step %d: %v", n, err)
		}
	}
}

func (s *Store) checkPools(open int) error {
	levels, nodes, slots := 0, 0, open
	for i := range len(s.ladders) * Ladders {
		l, linked, reach := &s.ladders[i/Ladders][i%Ladders], 0, uint64(0)
		for at := l.Best; at != 0; at = s.levels[at].Worse {
			linked, reach = linked+1, max(reach, ^KeyOf(uint8(i%Ladders), s.levels[at].Price))
			shown := at
			for shown != 0 && s.levels[shown].Seen == 0 {
				shown = s.levels[shown].Worse
			}
			if s.ShownFrom(l, at) != shown {
				return fmt.Errorf("ladder %d: the next shown level from %d is not found", i, s.levels[at].Price)
			}
		}
		if i%Ladders >= Paused { // the queues Paused, Elected and Arrived have no radix tree of prices
			levels += linked
			continue
		}
		leaves, all := s.nodes.countLeaves(l)
		if leaves != linked || int(l.Levels) != linked || l.reach != reach {
			return fmt.Errorf("ladder %d: %d levels, %d leaves; reach %#x, want %#x", i, linked, leaves, l.reach, reach)
		}
		levels, nodes = levels+leaves, nodes+all
	}
	for at := s.freeLevel; at != 0; at = s.levels[at].Worse {
		levels++
	}
	for at := s.free; at != 0; at = s.orders[at].Next {
		slots++
	}
	if open != s.Len() || slots != s.linked || levels != s.linked || nodes+len(s.nodes.free) != len(s.nodes.nodes)-1 {
		return fmt.Errorf("%d slots and %d levels of %d; %d nodes in use, %d free", slots, levels, s.linked, nodes, len(s.nodes.free))
	}
	return nil
}

// checkIndexes checks the method Find and the expiry heap. The argument open must
// have the slots of all open orders, oldest first.
func (s *Store) checkIndexes(open []uint32) error {
	first, expiring := uint32(0), 0
	for _, slot := range open {
		o, t := s.At(slot), s.Terms(slot)
		if s.Find(o.Session, &o.Name) != slot || t.Expire != 0 && s.due[t.due] != slot {
			return fmt.Errorf("order %d is not found by its id, or in the heap", o.ID)
		}
		if t.Expire != 0 {
			expiring++
			if first == 0 || t.Expire < s.Terms(first).Expire {
				first = slot
			}
		}
	}
	if due, _ := s.NextDue(); due != first || expiring != len(s.due) {
		return fmt.Errorf("slot %d is due, want %d; %d expire, the heap has %d", due, first, expiring, len(s.due))
	}
	return nil
}
