package book

import (
	"bytes"
	"encoding/binary"
	"math"
	"strings"
	"sync/atomic"

	"exchange/book/internal/state"
)

// Details are an order's optional fields, for which its events have no place. An order names them
// by a number, and so do its events (Event.Details): most orders have none, and many of one owner
// have the same.
type Details struct {
	// Expire is when a GoodTillDate order ends, ns since the Unix epoch.
	Expire int64
	// Trail in ticks; MinQty, as it was entered, and Display in lots.
	Trail, MinQty, Display int64
	SelfTrade              SelfTrade
	// Fields are the owner's own, which do not change how the order trades: each is NAME=VALUE,
	// ended by FieldEnd. They come back with the order's reports.
	Fields string
	// New fields go here (command_added_fields.go).
}

// details returns an Enter's optional fields, but for the Fields.
func (c *Command) details() Details {
	return Details{Expire: c.Expire, Trail: c.Trail, MinQty: c.MinQty, Display: c.Display, SelfTrade: c.SelfTrade}
}

// NoEnd as Expire: the order is good till it is cancelled, though it was entered with a date.
const NoEnd = math.MaxInt64

// FieldEnd ends each of the Fields.
const FieldEnd = 0x01

// MaxFields is the longest Fields in bytes.
const MaxFields = 800

// Described in a command's Conditions: the session's Describe commands before it belong to this
// Enter or Replace.
const Described Conditions = 1 << 4

// What a Replace says of the order besides price and quantity, as bits of Command.Say. What is said
// and equal changes nothing; what is not said stays as it is.
const (
	SaidTIF uint16 = 1 << iota // with Expire
	SaidConditions
	SaidSelfTrade
	SaidMinQty
	SaidDisplay
	SaidType
	SaidSlide
)

// Amended in the Flags of a Told or CancelRejected, and of a Triggered or Reduced that nobody asked
// for: the order was replaced or reduced at least once.
const Amended uint8 = 1 << 1

// DetailsTable gives details by number. It is safe to use while the market goes on: whoever has an
// event can read its details.
type DetailsTable struct {
	view atomic.Pointer[detailsView]

	// The market's own. today is the first number of this day; limit how many a day has.
	index detailsIndex
	next  uint32
	today uint32
	limit int
	key   []byte
	// renews: an order's details have a number of its day, so its reports can be read until the
	// next day ends.
	renews bool
}

// detailsView is where the encoded details lie: chunks never move, and a view is replaced when one
// is added or dropped.
type detailsView struct {
	first  uint32 // the number of the first entry of chunks[0]; what is below is forgotten
	chunks []*detailsChunk
}

const detailsChunkLen = 256

type detailsChunk [detailsChunkLen][]byte

func newDetailsTable(limit int) *DetailsTable {
	t := &DetailsTable{next: 1, today: 1, limit: limit}
	t.view.Store(&detailsView{})
	return t
}

// Get returns the details of a number that an event has. false: there are none, or they are no
// longer kept (endDay).
func (t *DetailsTable) Get(number uint32) (Details, bool) {
	b := t.view.Load().at(number)
	if b == nil {
		return Details{}, false
	}
	return decodeDetails(b), true
}

func (v *detailsView) at(number uint32) []byte {
	if number == 0 || number < v.first || int(number/detailsChunkLen-v.first/detailsChunkLen) >= len(v.chunks) {
		return nil
	}
	return v.chunks[number/detailsChunkLen-v.first/detailsChunkLen][number%detailsChunkLen]
}

// detailsFixed is how long encoded details are without Fields.
const detailsFixed = 4*8 + 1

// noDetailsKey is how details are encoded that say nothing.
var noDetailsKey [detailsFixed]byte

// fields returns the Fields of a number as they lie in the table, nothing if it has none.
func (t *DetailsTable) fields(number uint32) []byte {
	if b := t.view.Load().at(number); b != nil {
		return b[detailsFixed:fieldsEnd(b)]
	}
	return nil
}

// fieldsEnd returns where the Fields end in encoded details: at a NUL, if added fields follow.
func fieldsEnd(b []byte) int {
	if detailsWords > fixedDetailsWords {
		if n := bytes.IndexByte(b[detailsFixed:], 0); n >= 0 {
			return detailsFixed + n
		}
	}
	return len(b)
}

// appendTo appends the encoded details, with more fields behind their own.
func (d *Details) appendTo(dst, more []byte) []byte {
	for _, w := range [...]int64{d.Expire, d.Trail, d.MinQty, d.Display} {
		dst = binary.LittleEndian.AppendUint64(dst, uint64(w))
	}
	dst = append(append(append(dst, byte(d.SelfTrade)), d.Fields...), more...)
	if wordsSet(d.added()) > 0 {
		dst = appendAdded(append(dst, 0), d.added())
	}
	return dst
}

func decodeDetails(b []byte) Details {
	word, end := func(i int) int64 { return int64(binary.LittleEndian.Uint64(b[8*i:])) }, fieldsEnd(b)
	d := Details{Expire: word(0), Trail: word(1), MinQty: word(2), Display: word(3), SelfTrade: SelfTrade(b[32]),
		Fields: textOf(b[detailsFixed:end])}
	if end < len(b) {
		_, _ = decodeAdded(b, end+1, d.added()) // appendTo wrote them, under rules that this program knows
	}
	return d
}

// left returns how many other details may be added before the next day.
func (t *DetailsTable) left() int { return t.limit - int(t.next-t.today) }

// ofToday reports whether a number was given today. Equal details then get that number.
func (t *DetailsTable) ofToday(number uint32) bool { return number >= t.today && number < t.next }

// has reports whether encoded details would get a number, and saves the search for them.
func (t *DetailsTable) has(number uint32, key []byte) bool {
	return t.ofToday(number) && bytes.Equal(t.view.Load().at(number), key)
}

// renewBelow returns the lowest number that is given again to equal details.
func (t *DetailsTable) renewBelow() uint32 { return t.today * uint32(state.Flag(t.renews)) }

// number returns the number of details with more fields, which are added if nobody had them yet. 0:
// there is nothing to say.
func (t *DetailsTable) number(d *Details, more []byte) uint32 {
	t.key = d.appendTo(t.key[:0], more)
	return t.numberOfKey(t.renewBelow())
}

// add puts encoded details under the next number. No event has that before add is done, so nobody
// reads what is being written.
func (t *DetailsTable) add(b []byte) uint32 {
	v, number := t.view.Load(), t.next
	if len(v.chunks) == 0 {
		v = &detailsView{first: number, chunks: []*detailsChunk{{}}}
		t.view.Store(v)
	} else if int(number/detailsChunkLen-v.first/detailsChunkLen) == len(v.chunks) {
		v = &detailsView{first: v.first, chunks: append(v.chunks, &detailsChunk{})} // older views end before it
		t.view.Store(v)
	}
	v.chunks[len(v.chunks)-1][number%detailsChunkLen] = b
	t.next++
	return number
}

// beginDay begins a day. It returns the first number that is kept: the details of the day that
// ended stay readable, since its reports may be asked for again. Then takeOver gets the numbers
// that are still in use, and endDay forgets the older details.
func (t *DetailsTable) beginDay() (kept uint32) {
	kept, t.today = t.today, t.next
	t.index.beginDay()
	return kept
}

// takeOver gives details that would be forgotten a number that is kept.
func (t *DetailsTable) takeOver(number *uint32, kept uint32) {
	if *number != 0 && *number < kept {
		d, _ := t.Get(*number)
		t.key = d.appendTo(t.key[:0], nil)
		*number = t.numberOfKey(kept)
	}
}

// Bounds of the details that are kept from before yesterday.
const (
	maxOlderDetails      = 1 << 21
	maxOlderDetailsBytes = 128 << 20
)

// endDay also keeps older details from the number inUse on: the newest, as far as there is room.
func (t *DetailsTable) endDay(kept, inUse uint32) {
	v, size := t.view.Load(), 0
	t.index.endDay(kept)
	for yesterday := kept; kept > max(inUse, v.first, 1) && yesterday-kept < maxOlderDetails; kept-- {
		size += len(v.at(kept - 1))
		if size > maxOlderDetailsBytes {
			break
		}
	}
	if drop := int(kept/detailsChunkLen - v.first/detailsChunkLen); kept > v.first && len(v.chunks) > 0 {
		t.view.Store(&detailsView{first: kept, chunks: append([]*detailsChunk(nil), v.chunks[min(drop, len(v.chunks)):]...)})
	}
}

// code is the table's section of a snapshot.
func (t *DetailsTable) code(c *state.Codec) {
	first, next := t.next, t.next
	if v := t.view.Load(); len(v.chunks) > 0 {
		first = v.first
	}
	c.Values(&first, &t.today, &next)
	if first == 0 || first > next || t.today > next {
		c.Fail("details %d to %d", first, next)
	} else if c.Reading && first > 1 { // also if none is kept: the hash begins there
		t.next = first
		t.view.Store(&detailsView{first: first})
	}
	for number := first; number < next && c.Err == nil; number++ {
		// The values may be any: refused orders have details too.
		if b := state.Sized[uint16](c, t.view.Load().at(number)); len(b) < detailsFixed {
			c.Fail("details %d", number)
		} else if c.Reading {
			t.add(b)
		}
	}
	if c.Reading {
		t.reindex()
	}
}

// hash is over what is kept.
func (t *DetailsTable) hash(h uint64) uint64 {
	v := t.view.Load()
	for number := v.first; number < t.next; number++ {
		h = state.HashWords(state.HashBytes(h, v.at(number)), uint64(number))
	}
	return state.HashWords(h, uint64(t.next), uint64(t.today))
}

// withFields returns the fields with those of more in place of the ones that have the same names.
func withFields(fields, more string) string {
	if fields == "" || more == "" {
		return fields + more
	}
	name := func(field string) string {
		name, _, _ := strings.Cut(field, "=")
		return name
	}
	var kept strings.Builder
fields:
	for field := range strings.SplitAfterSeq(fields, string(rune(FieldEnd))) {
		for other := range strings.SplitAfterSeq(more, string(rune(FieldEnd))) {
			if name(other) == name(field) && other != "" {
				continue fields
			}
		}
		kept.WriteString(field)
	}
	return kept.String() + more
}
