package book

import (
	"bytes"
	"hash/maphash"
)

// detailsIndex finds the number of equal details. No command pays for its size: each day has a map
// of its own, so a change of day moves nothing, and a map grows by parts of at most 1,024 entries.
// It is no part of the state.
type detailsIndex struct {
	// days has today first, and then yesterday. It has the day before too while the day changes.
	days [3]detailsOfDay
	// lowest is the lowest number that may be found. Older details are only read.
	lowest uint32
}

// detailsOfDay has numbers by the hash of their details. Details whose hash is taken have the next
// free one.
type detailsOfDay map[uint32]uint32

// detailsSeed keeps a client from choosing details that share one hash.
var detailsSeed = maphash.MakeSeed()

func hashOfDetails(key []byte) uint32 { return uint32(maphash.Bytes(detailsSeed, key)) }

// find returns the number of encoded details, or 0, and the place that they have or would have.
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

// endDay forgets the details before yesterday's first number.
func (x *detailsIndex) endDay(yesterday uint32) { x.days[2], x.lowest = nil, yesterday }

// numberOfKey is number for the encoded details in key, and not below lowest. It allocates only for
// what is new.
func (t *DetailsTable) numberOfKey(lowest uint32) uint32 {
	if string(t.key) == string(noDetailsKey[:]) {
		return 0
	}
	v, x, hash := t.view.Load(), &t.index, hashOfDetails(t.key)
	number, place := x.days[0].find(v, t.key, hash)
	for day := 1; number == 0 && lowest < t.today && day < len(x.days); day++ {
		number, _ = x.days[day].find(v, t.key, hash)
	}
	if number == 0 || number < max(lowest, x.lowest) {
		number = t.add(bytes.Clone(t.key))
		x.days[0].put(place, number)
	}
	return number
}

// reindex makes the index of a table that was read from a snapshot. Of equal details the later
// ones count.
func (t *DetailsTable) reindex() {
	v := t.view.Load()
	t.index = detailsIndex{}
	for number := v.first; number < t.next; number++ {
		day := &t.index.days[0]
		if number < t.today {
			day = &t.index.days[1]
		}
		if key := v.at(number); key != nil {
			_, place := day.find(v, key, hashOfDetails(key))
			day.put(place, number)
		}
	}
}
