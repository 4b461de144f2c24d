package book

import (
	"encoding/binary"
	"fmt"
	"unsafe"

	"exchange/book/internal/state"
)

// The fields of Command and Event up to OrigID, and those of Details up to Fields, never change:
// hashes and stored files depend on them. A new field is an integer of 8 bytes at the end of its
// struct. The functions of this file find it there, and encode and hash it only if it is not 0. So
// a value that does not use the field keeps its bytes and its hash.

// The sizes of the structs in words of 8 bytes, without and with the added fields.
const (
	fixedCommandWords = 23
	fixedEventWords   = 32
	fixedDetailsWords = (unsafe.Offsetof(Details{}.Fields) + unsafe.Sizeof("")) / 8

	commandWords = unsafe.Sizeof(Command{}) / 8
	eventWords   = unsafe.Sizeof(Event{}) / 8
	detailsWords = unsafe.Sizeof(Details{}) / 8
)

func (c *Command) words() *[commandWords]uint64 { return (*[commandWords]uint64)(unsafe.Pointer(c)) }
func (e *Event) words() *[eventWords]uint64     { return (*[eventWords]uint64)(unsafe.Pointer(e)) }

func (c *Command) added() []uint64 { return c.words()[fixedCommandWords:] }
func (e *Event) added() []uint64   { return e.words()[fixedEventWords:] }
func (d *Details) added() []uint64 {
	return (*[detailsWords]uint64)(unsafe.Pointer(d))[fixedDetailsWords:]
}

// eventHalves is an Event in two parts. The compiler clears and copies a whole event in a loop,
// and each half without one, which takes 40 % fewer instructions. It moves two words at a time,
// so front has an even number of them.
type eventHalves struct {
	front [fixedEventWords / 2]uint64
	back  [eventWords - fixedEventWords/2]uint64
}

// clear is *e = Event{}, and set is *e = *from.
func (e *Event) clear() {
	h := (*eventHalves)(unsafe.Pointer(e))
	clear(h.front[:])
	clear(h.back[:])
}

func (e *Event) set(from *Event) {
	h, other := (*eventHalves)(unsafe.Pointer(e)), (*eventHalves)(unsafe.Pointer(from))
	h.front = other.front
	h.back = other.back
}

// HasAddedFields reports whether a field behind OrigID is set.
func (c *Command) HasAddedFields() bool {
	type addedWords = [commandWords - fixedCommandWords]uint64
	return *(*addedWords)(c.added()) != addedWords{}
}

// MaxAddedLen returns how many bytes the added fields of a command or an event may take when it is
// encoded, besides MaxCommandLen or MaxEventLen.
func MaxAddedLen() int {
	n := int(max(commandWords-fixedCommandWords, eventWords-fixedEventWords))
	return min(n, 1) + 8*n
}

// wordsSet counts the words up to the last one that is not 0.
func wordsSet(words []uint64) int {
	n := len(words)
	for n > 0 && words[n-1] == 0 {
		n--
	}
	return n
}

// appendAdded appends a count and that many words, or nothing if no word is set.
func appendAdded(dst []byte, words []uint64) []byte {
	n := wordsSet(words)
	if n == 0 {
		return dst
	}
	dst = append(dst, byte(n))
	for _, w := range words[:n] {
		dst = binary.LittleEndian.AppendUint64(dst, w)
	}
	return dst
}

// decodeAdded reads what appendAdded appended to src[:at] into words, which are 0, and returns
// where it ends.
func decodeAdded(src []byte, at int, words []uint64) (end int, err error) {
	if len(src) <= at {
		return 0, ErrShort
	}
	n := int(src[at])
	end = at + 1 + 8*n
	if n > len(words) {
		return 0, fmt.Errorf("%w: %d added fields, this program knows %d", ErrVersion, n, len(words))
	} else if len(src) < end {
		return 0, ErrShort
	}
	for i := range n {
		words[i] = binary.LittleEndian.Uint64(src[at+1+8*i:])
	}
	if n == 0 || words[n-1] == 0 {
		return 0, fmt.Errorf("%w: added fields that end in zeros", ErrValue)
	}
	return end, nil
}

// hashAdded takes the words that are set into a hash. owner is 0 for a command's words, and counts
// its events from 1.
func hashAdded(h uint64, owner int, words []uint64) uint64 {
	for i, w := range words {
		if w != 0 {
			h = state.HashWords(h, uint64(owner), uint64(i), w)
		}
	}
	return h
}

// Restrict prepares a command for the log. It clears the fields that are newer than the rules in
// force, since some replica could not decode them, and has an order that used one rejected. So it
// does with a request that those rules would misread.
func (m *Market) Restrict(c *Command) {
	if !m.rules.checksCredentialsInLog() {
		c.Credentials = 0 // the gateway's check has to do
	}
	used := clearNewer(c.added(), addedSince[:], uint8(m.rules))
	// Older rules would ignore the MinQty of an OUCH Replace.
	used = used || c.Protocol == OUCH && c.Kind == Replace && c.MinQty != 0 && !m.rules.followsOUCHSpec()
	if c.Reason == NoReason && (used && (c.Kind == Enter || c.Kind == Replace) || !m.Supports(c)) {
		c.Reason = UnsupportedOrder
	}
}

func clearNewer(words []uint64, since []uint8, behaviour uint8) (used bool) {
	for i := range words {
		if since[i] > behaviour && words[i] != 0 {
			words[i], used = 0, true
		}
	}
	return used
}
