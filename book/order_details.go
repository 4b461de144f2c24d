package book

import (
	"bytes"
	"encoding/binary"
	"math"
	"strings"
	"sync/atomic"

	"exchange/book/internal/state"
)

// Events have a fixed size, so an order's optional fields (its details) are stored in a table:
//
//  1. A new set of details is encoded, and gets the next details number. Number 0 means no details.
//     An index finds equal details, so that orders can share a number (order_details_index.go).
//  2. Orders and events carry only that number. Other goroutines call Get to encode reports.
//  3. A new day removes old details (beginDay, takeOver, endDay). Today's and yesterday's details
//     always stay readable.

// Details are an order's optional fields, for which an Event has no room. An order and its events
// refer to them by a details number (Event.Details). This saves memory, because most orders have no
// details, and many orders of one owner have equal details.
type Details struct {
	// Expire is the expiry time of a GoodTillDate order, in ns since the Unix epoch.
	Expire int64
	// Trail is in ticks. MinQty and Display are in lots, and MinQty keeps the value that was
	// entered.
	Trail, MinQty, Display int64
	SelfTrade              SelfTrade
	// Fields are the client's own fields, which do not affect how the order trades. Each has the
	// form NAME=VALUE and ends with FieldEnd. The order's reports repeat them.
	Fields string
	// Add new struct fields here, as command_added_fields.go describes.
}

// details returns the optional fields that an Enter command itself carries. Fields stays empty.
func (c *Command) details() Details {
	return Details{Expire: c.Expire, Trail: c.Trail, MinQty: c.MinQty, Display: c.Display, SelfTrade: c.SelfTrade}
}

// NoEnd is the value of Expire for a GoodTillDate order whose date is so late that the order never
// expires.
const NoEnd = math.MaxInt64

// FieldEnd is the byte that ends each field in Details.Fields.
const FieldEnd = 0x01

// MaxFields is the maximum length in bytes of the fields that one request may carry for
// Details.Fields. An order's Fields can grow longer if later requests add fields with other names.
const MaxFields = 800

// Described is a bit in a command's Conditions. It says that the session's preceding Describe
// commands carry optional fields for this command.
const Described Conditions = 1 << 4

// These bits for Command.Say mark the terms that a Replace states, besides price and quantity. A
// term that is not stated, or is stated with its current value, does not change.
const (
	SaidTIF uint16 = 1 << iota // covers both TIF and Expire
	SaidConditions
	SaidSelfTrade
	SaidMinQty
	SaidDisplay
	SaidType
	SaidSlide
)

// Amended is a bit in Event.Flags. It says that the order was replaced or reduced at least once.
// Only these events report that:
//
//   - Told (the answer to a status request) and CancelRejected.
//   - From cluster version answersBehaviour on, also Triggered, and a Reduced that no request has
//     caused.
const Amended uint8 = 1 << 1

// DetailsTable maps details numbers to Details. Any goroutine may call Get with the number from an
// event, while the market continues to apply commands.
type DetailsTable struct {
	view atomic.Pointer[detailsView]

	// Only the market's goroutine uses the remaining fields:
	//
	//   - next is the next unused details number.
	//   - today is the first details number of this day.
	//   - limit is how many details numbers a day may use.
	//   - key is a buffer for the encoded details that are being looked up.
	index detailsIndex
	next  uint32
	today uint32
	limit int
	key   []byte
	// renews is true if details from an earlier day are stored again, under a new number, when an
	// order uses them today. A change of day may drop the old number, but the new number stays
	// readable for that order's reports until the next day ends.
	renews bool
}

// detailsView is the list of chunks that hold the encoded details. Readers use it without a lock.
// Chunks never move, and the market publishes a new view when it adds or drops a chunk.
type detailsView struct {
	first  uint32 // the lowest details number still stored; its details are in chunks[0]
	chunks []*detailsChunk
}

const detailsChunkLen = 256

type detailsChunk [detailsChunkLen][]byte

func newDetailsTable(limit int) *DetailsTable {
	t := &DetailsTable{next: 1, today: 1, limit: limit}
	t.view.Store(&detailsView{})
	return t
}

// Get returns the details for a number from an event. It returns false if the number is 0, or if
// the details are so old that the table has dropped them.
func (t *DetailsTable) Get(number uint32) (Details, bool) {
	b := t.view.Load().at(number)
	if b == nil {
		return Details{}, false
	}
	return decodeDetails(b), true
}

// at returns the encoded details for a number, or nil if the view does not have them.
func (v *detailsView) at(number uint32) []byte {
	if number == 0 || number < v.first || int(number/detailsChunkLen-v.first/detailsChunkLen) >= len(v.chunks) {
		return nil
	}
	return v.chunks[number/detailsChunkLen-v.first/detailsChunkLen][number%detailsChunkLen]
}

// detailsFixed is the length in bytes of encoded details without Fields.
const detailsFixed = 4*8 + 1

// noDetailsKey is the encoding of empty details.
var noDetailsKey [detailsFixed]byte

// fields returns the Fields for a details number without copying them, or nil if the number is
// unknown.
func (t *DetailsTable) fields(number uint32) []byte {
	if b := t.view.Load().at(number); b != nil {
		return b[detailsFixed:fieldsEnd(b)]
	}
	return nil
}

// fieldsEnd returns the offset at which the client's own fields (Details.Fields) end in encoded
// details. Normally that is the end of b. But a release may add members to the struct Details
// (command_added_fields.go). Their encoding then follows the client's fields, after a NUL byte.
func fieldsEnd(b []byte) int {
	if detailsWords > fixedDetailsWords {
		if n := bytes.IndexByte(b[detailsFixed:], 0); n >= 0 {
			return detailsFixed + n
		}
	}
	return len(b)
}

// appendTo appends the encoding of d to dst. The argument more has further client fields, which are
// encoded as if they followed d.Fields.
func (d *Details) appendTo(dst, more []byte) []byte {
	for _, w := range [...]int64{d.Expire, d.Trail, d.MinQty, d.Display} {
		dst = binary.LittleEndian.AppendUint64(dst, uint64(w))
	}
	dst = append(append(append(dst, byte(d.SelfTrade)), d.Fields...), more...)
	if usedWords(d.added()) > 0 {
		dst = appendAdded(append(dst, 0), d.added())
	}
	return dst
}

func decodeDetails(b []byte) Details {
	word := func(i int) int64 { return int64(binary.LittleEndian.Uint64(b[8*i:])) }
	end := fieldsEnd(b)
	d := Details{Expire: word(0), Trail: word(1), MinQty: word(2), Display: word(3), SelfTrade: SelfTrade(b[32]),
		Fields: textOf(b[detailsFixed:end])}
	if end < len(b) {
		// This cannot fail, because the bytes come from appendTo, and hold only struct members that
		// this program knows.
		_, _ = decodeAdded(b, end+1, d.added())
	}
	return d
}

// left returns how many details numbers can still be assigned today.
func (t *DetailsTable) left() int { return t.limit - int(t.next-t.today) }

// ofToday reports whether a details number was assigned today. A new order can use such a number as
// it is, without a lookup in the index.
func (t *DetailsTable) ofToday(number uint32) bool { return number >= t.today && number < t.next }

// has reports whether number was assigned today and belongs to the encoded details in key. It is a
// fast check that saves a lookup in the index.
func (t *DetailsTable) has(number uint32, key []byte) bool {
	return t.ofToday(number) && bytes.Equal(t.view.Load().at(number), key)
}

// renewBelow returns the lowest details number that a lookup may return. Equal details with a lower
// number are added again, under a new number.
func (t *DetailsTable) renewBelow() uint32 { return t.today * uint32(state.Flag(t.renews)) }

// number returns the details number for d, and adds the details to the table if it has no number to
// reuse. It returns 0 for empty details. The argument more has further client fields, which count
// as appended to d.Fields.
func (t *DetailsTable) number(d *Details, more []byte) uint32 {
	t.key = d.appendTo(t.key[:0], more)
	return t.numberOfKey(t.renewBelow())
}

// add stores encoded details under the next number, and returns that number. It needs no lock: no
// event has the number before add returns, so no reader looks at the new entry.
func (t *DetailsTable) add(b []byte) uint32 {
	v, number := t.view.Load(), t.next
	if len(v.chunks) == 0 {
		v = &detailsView{first: number, chunks: []*detailsChunk{{}}}
		t.view.Store(v)
	} else if int(number/detailsChunkLen-v.first/detailsChunkLen) == len(v.chunks) {
		// This append is safe, because older views do not include the new element.
		v = &detailsView{first: v.first, chunks: append(v.chunks, &detailsChunk{})}
		t.view.Store(v)
	}
	v.chunks[len(v.chunks)-1][number%detailsChunkLen] = b
	t.next++
	return number
}

// beginDay starts a new day, and returns the first details number of the day that ended. Details
// from that number on stay readable, because clients may ask for that day's reports again. The
// caller must then call takeOver for each number that is still in use, and finally endDay.
func (t *DetailsTable) beginDay() (kept uint32) {
	kept, t.today = t.today, t.next
	t.index.beginDay()
	return kept
}

// takeOver preserves the details of an order that stays open over a change of day. The argument
// kept is the first details number of the day that ended, and details with a lower number may be
// dropped. So if *number is lower, takeOver replaces it with a newer number for the same details.
func (t *DetailsTable) takeOver(number *uint32, kept uint32) {
	if *number != 0 && *number < kept {
		d, _ := t.Get(*number)
		t.key = d.appendTo(t.key[:0], nil)
		*number = t.numberOfKey(kept)
	}
}

// These constants limit how many details from before yesterday stay in the table, and their total
// size.
const (
	maxOlderDetails      = 1 << 21
	maxOlderDetailsBytes = 128 << 20
)

// endDay completes a change of day by dropping old details. The argument kept is the first details
// number of the day that ended, and all details from that number on stay. The argument inUse is the
// lowest number that is still needed, for example by a report that can be resent. So the details
// between inUse and kept stay too, newest first, as far as maxOlderDetails and maxOlderDetailsBytes
// allow.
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

// code writes or reads the table's section of a snapshot.
func (t *DetailsTable) code(c *state.Codec) {
	first, next := t.next, t.next
	if v := t.view.Load(); len(v.chunks) > 0 {
		first = v.first
	}
	c.Values(&first, &t.today, &next)
	if first == 0 || first > next || t.today > next {
		c.Fail("details %d to %d", first, next)
	} else if c.Reading && first > 1 { // The state hash covers t.next, so restore it even if the table is empty.
		t.next = first
		t.view.Store(&detailsView{first: first})
	}
	for number := first; number < next && c.Err == nil; number++ {
		// Only the length is checked. Rejected orders have details too, so any values can occur.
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

// hash adds all details that the table keeps to the hash h.
func (t *DetailsTable) hash(h uint64) uint64 {
	v := t.view.Load()
	for number := v.first; number < t.next; number++ {
		h = state.HashWords(state.HashBytes(h, v.at(number)), uint64(number))
	}
	return state.HashWords(h, uint64(t.next), uint64(t.today))
}

// withFields merges two lists of client fields, which have the form of Details.Fields. A field in
// the second list replaces the field of the same name in the first list.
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
