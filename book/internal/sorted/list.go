// Package sorted provides a list of values that is sorted by key. The list is stored in small
// chunks, so an insertion or a deletion moves little memory, and the garbage collector has few
// pointers to follow.
package sorted

import (
	"iter"
	"math"
	"slices"
	"sort"
	"unsafe"

	"exchange/book/internal/clientid"
	"exchange/book/internal/state"
)

// chunkLen is the maximum number of values in a chunk.
const chunkLen = 64

// List holds values under unique keys, in ascending order. The zero value is an empty list. A
// pointer to a value is valid until the next Insert or Delete.
type List[T any] struct {
	chunks []chunk[T] // no chunk is empty
	len    int
}

type chunk[T any] struct {
	keys   []uint64
	values []T
}

// Len returns the number of values.
func (l *List[T]) Len() int { return l.len }

// search returns the chunk c and the index i in that chunk at which key is stored. If the list does
// not have the key, search returns the position at which to insert it.
func (l *List[T]) search(key uint64) (c, i int, found bool) {
	if l.len == 0 {
		return 0, 0, false
	}
	c = sort.Search(len(l.chunks)-1, func(c int) bool { return l.chunks[c+1].keys[0] > key })
	i, found = slices.BinarySearch(l.chunks[c].keys, key)
	return c, i, found
}

// Find returns a pointer to the value with a key, or nil if the list does not have the key.
func (l *List[T]) Find(key uint64) *T {
	if c, i, found := l.search(key); found {
		return &l.chunks[c].values[i]
	}
	return nil
}

// Insert adds a copy of value under key. The list must not have that key already.
func (l *List[T]) Insert(key uint64, value *T) {
	c, i, _ := l.search(key)
	if l.len == 0 {
		l.chunks = append(l.chunks, newChunk[T]())
	} else if full := &l.chunks[c]; len(full.keys) == chunkLen {
		// Split the full chunk in the middle, or at the new key if that comes later. Most new keys
		// are the highest so far, and then the old chunk stays full.
		next, at := newChunk[T](), max(i, chunkLen/2)
		next.keys, next.values = append(next.keys, full.keys[at:]...), append(next.values, full.values[at:]...)
		full.keys, full.values = full.keys[:at], full.values[:at]
		l.chunks = slices.Insert(l.chunks, c+1, next)
		if i >= at {
			c, i = c+1, 0
		}
	}
	k := &l.chunks[c]
	k.keys, k.values = slices.Insert(k.keys, i, key), slices.Insert(k.values, i, *value)
	l.len++
}

func newChunk[T any]() chunk[T] { return chunk[T]{make([]uint64, 0, chunkLen), make([]T, 0, chunkLen)} }

// Delete removes a key and its value. It does nothing if the list does not have the key.
func (l *List[T]) Delete(key uint64) {
	c, i, found := l.search(key)
	if !found {
		return
	}
	k := &l.chunks[c]
	k.keys, k.values = slices.Delete(k.keys, i, i+1), slices.Delete(k.values, i, i+1)
	l.len--
	switch {
	case len(k.keys) == 0:
		l.chunks = slices.Delete(l.chunks, c, c+1)
	case len(k.keys) < cap(k.keys)/8 && c < len(l.chunks)-1: // shrink a chunk that is nearly empty
		k.keys, k.values = slices.Clone(k.keys), slices.Clone(k.values)
	}
}

// Above yields all keys greater than key with their values, in ascending order. The list must not
// change during the iteration.
func (l *List[T]) Above(key uint64) iter.Seq2[uint64, *T] {
	return func(yield func(uint64, *T) bool) {
		c, i, found := l.search(key)
		if found {
			i++
		}
		for ; c < len(l.chunks); c, i = c+1, 0 {
			for k := &l.chunks[c]; i < len(k.keys); i++ {
				if !yield(k.keys[i], &k.values[i]) {
					return
				}
			}
		}
	}
}

// Below yields all keys less than key with their values, in descending order. The list must not
// change during the iteration.
func (l *List[T]) Below(key uint64) iter.Seq2[uint64, *T] {
	return func(yield func(uint64, *T) bool) {
		c, end, _ := l.search(key)
		for ; c >= 0 && l.len > 0; c, end = c-1, chunkLen {
			k := &l.chunks[c]
			for i := min(end, len(k.keys)) - 1; i >= 0; i-- {
				if !yield(k.keys[i], &k.values[i]) {
					return
				}
			}
		}
	}
}

// tail is the end of each value that is stored or hashed. Its fields were added after the snapshot
// format that List.Code writes was fixed. So CodeAddedWords and CodeLabels store them separately,
// and List.Hash includes each field only if it is set.
type tail struct {
	word  uint64
	label clientid.ID
}

// split divides a value into its tail and the bytes before it. T must be a struct of whole words.
func split[T any](value *T) (stored []byte, added *tail) {
	n := unsafe.Sizeof(*value) - unsafe.Sizeof(tail{})
	return unsafe.Slice((*byte)(unsafe.Pointer(value)), n), (*tail)(unsafe.Add(unsafe.Pointer(value), n))
}

// CodeAddedWords writes the word in each value's tail to a snapshot, or reads it from one. It must
// be called after List.Code.
func (l *List[T]) CodeAddedWords(c *state.Codec) {
	for _, value := range l.Above(0) {
		_, added := split(value)
		state.Value(c, &added.word)
	}
}

// CodeLabels is like CodeAddedWords, for the text with which each value ends.
func (l *List[T]) CodeLabels(c *state.Codec) {
	for _, k := range l.chunks {
		if c.Stop != nil && c.Stop() {
			c.Fail("stopped")
			return
		}
		for i := range k.values {
			_, added := split(&k.values[i])
			n := state.Count[uint8](c, len(clientid.Bytes(&added.label)))
			if n > len(added.label) {
				c.Fail("a label of %d bytes", n)
				return
			}
			c.Raw(added.label[:n])
		}
	}
}

// Code writes the values to a snapshot, or reads them from one, without their tails. The keys are
// not stored. When Code reads, it computes each value's key with the function key, which must
// return 0 for an invalid value. The parameter what is the name of the values in error messages.
func (l *List[T]) Code(c *state.Codec, what string, key func(*T) uint64) {
	var value T
	chunk, at, last := 0, 0, uint64(0)
	for range state.Each[uint32](c, l.len, math.MaxInt32, what) {
		if !c.Reading {
			stored, _ := split(&l.chunks[chunk].values[at])
			c.Raw(stored)
			at++
			if at == len(l.chunks[chunk].values) {
				chunk, at = chunk+1, 0
			}
			continue
		}
		stored, _ := split(&value)
		c.Raw(stored)
		next := key(&value)
		if next <= last {
			c.Fail("%s behind %d", what, last)
			return
		}
		last = next
		l.Insert(next, &value)
	}
}

// Hash adds the values to the rolling hash *h. It gives up and returns false if stop returns true.
func (l *List[T]) Hash(h *uint64, stop func() bool) bool {
	for _, k := range l.chunks {
		if stop() {
			return false
		}
		for i := range k.values {
			words := state.Words(&k.values[i])
			if stored, added := split(&k.values[i]); added.label[0] == 0 {
				words = words[:len(stored)/8+int(state.Flag(added.word != 0))]
			}
			*h = state.HashWords(*h, words...)
		}
	}
	return true
}
