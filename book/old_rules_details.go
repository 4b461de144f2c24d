package book

import (
	"bytes"
	"hash/maphash"
)

// detailsIndex finds the number under which a DetailsTable already stores a set of optional order
// fields (details), before SafeVersion. No command takes time in proportion to its size. Each day
// has its own map, so a change of day moves no entries. And a Go map grows in parts of at most
// 1,024 entries. The index has no details of closed batches, and is not in snapshots or hashes.
type detailsIndex struct {
	// days[0] is today's map and days[1] is yesterday's. days[2] holds the day before yesterday,
	// but only during a change of day.
	days [3]detailsOfDay
	// lowest is the lowest number in the DetailsTable that a lookup may return. Older entries of
	// the table can still be read by their number, but are not reused.
	lowest uint32
}

// detailsOfDay maps the hash of an order's encoded optional fields to their number in the
// DetailsTable. If two entries have the same hash, the later one uses the next free key (linear
// probing).
type detailsOfDay map[uint32]uint32

// detailsSeed is random, so that a client cannot choose many sets of optional fields with the same
// hash.
var detailsSeed = maphash.MakeSeed()

func hashOfDetails(key []byte) uint32 { return uint32(maphash.Bytes(detailsSeed, key)) }

// find returns the number in the DetailsTable of the encoded optional fields in the argument key,
// or 0 if they are not in the map. The second result is the map key under which they are stored, or
// should be stored.
func (d detailsOfDay) find(v *detailsView, key []byte, hash uint32) (number, place uint32) {
	for place = hash; ; place++ {
		number = d[place]
		if number == 0 || bytes.Equal(v.at(number), key) {
			return number, place
		}
	}
}

func (d *detailsOfDay) put(place, number uint32) {
	if *d == nil {
		*d = detailsOfDay{}
	}
	(*d)[place] = number
}

func (x *detailsIndex) beginDay() { x.days = [3]detailsOfDay{nil, x.days[0], x.days[1]} }

// endDay makes the index forget all entries of the DetailsTable that are older than yesterday. The
// argument is the number of yesterday's first entry.
func (x *detailsIndex) endDay(yesterday uint32) { x.days[2], x.lowest = nil, yesterday }

// numberInIndex is numberOfKey for a table with an index, which finds every equal entry.
func (t *DetailsTable) numberInIndex(lowest uint32) uint32 {
	v, x, hash := t.view.Load(), &t.index, hashOfDetails(t.key)
	number, place := x.days[0].find(v, t.key, hash)
	for day := 1; number == 0 && lowest != t.today && day < len(x.days); day++ {
		number, _ = x.days[day].find(v, t.key, hash)
	}
	if number == 0 || t.age(number) > t.age(lowest) || !t.renews && number < x.lowest {
		number = t.add(bytes.Clone(t.key))
		x.days[0].put(place, number)
	}
	return number
}

// reindex builds the index of a table that was read from a snapshot. If equal details have several
// numbers, a lookup finds the highest.
func (t *DetailsTable) reindex() {
	v := t.view.Load()
	t.index = detailsIndex{}
	for number := v.openFrom(); number != t.next; number++ {
		day := &t.index.days[0]
		if t.age(number) > t.age(t.today) {
			day = &t.index.days[1]
		}
		if key := v.at(number); key != nil {
			_, place := day.find(v, key, hashOfDetails(key))
			day.put(place, number)
		}
	}
}
