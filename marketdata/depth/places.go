package depth

// places maps an order reference to the order's index in orders. It is a hash table with linear
// probing, and is at most half full. A feed assigns consecutive references, so the hash keeps small
// groups of consecutive references in adjacent slots. The slot for the next order is then often in
// the processor's cache already.
type places struct {
	slots []placed // the length is a power of two
	count int
	shift uint // 64 - log2(len(slots)), which turns a hash into a slot index
}

// placed is one slot of the table. Its field "at" holds the order's index plus 1, or 0 if the slot
// is free.
type placed struct {
	ref uint64
	at  uint32
}

const (
	// refsPerGroup is the number of consecutive references that hash to adjacent slots. It must be
	// a power of two.
	refsPerGroup = 4
	fewestSlots  = 64
)

func makePlaces() (p places) {
	p.resize(fewestSlots)
	return p
}

func (p *places) resize(slots int) {
	old := p.slots
	p.slots, p.count, p.shift = make([]placed, slots), 0, 64
	for n := slots; n > 1; n /= 2 {
		p.shift--
	}
	for _, s := range old {
		if s.at != 0 {
			p.put(s.ref, s.at-1)
		}
	}
}

// home returns the slot at which the search for a reference starts.
func (p *places) home(ref uint64) uint64 {
	const golden = 0x9e3779b97f4a7c15
	return (ref/refsPerGroup*golden)>>p.shift&^(refsPerGroup-1) | ref%refsPerGroup
}

func (p *places) get(ref uint64) (at uint32, known bool) {
	for i := p.home(ref); ; i++ {
		s := &p.slots[i&uint64(len(p.slots)-1)]
		if s.at == 0 {
			return 0, false
		}
		if s.ref == ref {
			return s.at - 1, true
		}
	}
}

// put adds a reference, which must not be in the table yet.
func (p *places) put(ref uint64, at uint32) {
	if 2*p.count >= len(p.slots) {
		p.resize(2 * len(p.slots))
	}
	i, last := p.home(ref), uint64(len(p.slots)-1)
	for p.slots[i&last].at != 0 {
		i++
	}
	p.slots[i&last] = placed{ref, at + 1}
	p.count++
}

// remove deletes a reference, which must be in the table. A search stops at the first free slot, so
// no free slot may lie between an entry and its home slot. remove therefore moves later entries
// back into the freed slot where necessary.
func (p *places) remove(ref uint64) {
	i, last := p.home(ref), uint64(len(p.slots)-1)
	for p.slots[i&last].ref != ref || p.slots[i&last].at == 0 {
		i++
	}
	free := i & last
	for next := (free + 1) & last; p.slots[next].at != 0; next = (next + 1) & last {
		if (next-p.home(p.slots[next].ref))&last >= (next-free)&last {
			p.slots[free] = p.slots[next]
			free = next
		}
	}
	p.slots[free] = placed{}
	p.count--
}
