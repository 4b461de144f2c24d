// Package state provides the snapshot encoding and the hash functions that all parts of a market's
// state use.
//
// Each part describes its snapshot section once, in a method Code that passes each field to a
// Codec. The same method both writes and reads the section, so the two directions always agree.
package state

import (
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"math"
	"reflect"
	"unsafe"
)

// ReadAtOnce is the usual number of items that a snapshot or a hash of the state processes between
// two calls of its stop function. A loop over very small items may use a multiple of it.
const ReadAtOnce = 128

var errStopped = errors.New("stopped")

// Codec writes values to a snapshot, or reads them from a snapshot. It copies each value's bytes as
// they are in memory, which is little-endian. After the first error, all reads return zeros, and
// Each yields nothing.
type Codec struct {
	// Format is the version of the snapshot format. The first version is 1.
	Format  int
	Reading bool
	// Bytes has the output so far when the Codec writes, and the remaining input when it reads.
	Bytes []byte
	// Stop, if it is not nil, is called regularly by Each. If it returns true, the Codec fails.
	Stop func() bool
	Err  error
}

// Fail sets Err to a formatted error, unless Err is already set.
func (c *Codec) Fail(format string, args ...any) {
	if c.Err == nil {
		c.Err = fmt.Errorf(format, args...)
	}
}

// NoRoom is the error for a snapshot that has more items than the reader's tables can hold.
type NoRoom string

func (n NoRoom) Error() string { return string(n) }

// Raw writes the bytes of b, or reads len(b) bytes into b.
func (c *Codec) Raw(b []byte) {
	switch {
	case !c.Reading:
		c.Bytes = append(Grow(c.Bytes, len(b)), b...)
	case c.Err != nil || len(b) > len(c.Bytes):
		c.Fail("cut short")
		clear(b)
	default:
		c.Bytes = c.Bytes[copy(b, c.Bytes):]
	}
}

// Value writes or reads an integer, or an array or a struct of integers without padding.
func Value[T any](c *Codec, p *T) {
	// The market executes no commands while a snapshot is written, so writing must be fast. If the
	// buffer has room, store the value directly, without a function call.
	if at, size := len(c.Bytes), int(unsafe.Sizeof(*p)); !c.Reading && size <= cap(c.Bytes)-at {
		*(*T)(unsafe.Add(unsafe.Pointer(unsafe.SliceData(c.Bytes)), at)) = *p
		c.Bytes = c.Bytes[:at+size]
	} else {
		c.Raw(unsafe.Slice((*byte)(unsafe.Pointer(p)), size))
	}
}

// Values writes or reads the value at each pointer. It is slower than Value, but also supports
// bools, and strings of up to 255 bytes.
func (c *Codec) Values(pointers ...any) {
	for _, p := range pointers {
		switch p := p.(type) {
		case *bool:
			if n := Count[uint8](c, int(Flag(*p))); n > 1 {
				c.Fail("a flag of %d", n)
			} else if c.Reading {
				*p = n == 1
			}
		case *string:
			if b := Sized[uint8](c, []byte(*p)); c.Reading {
				*p = string(b)
			}
		default:
			v := reflect.ValueOf(p)
			c.Raw(unsafe.Slice((*byte)(v.UnsafePointer()), v.Type().Elem().Size()))
		}
	}
}

// LongText writes or reads a string of up to 65,535 bytes.
func (c *Codec) LongText(p *string) {
	if b := Sized[uint16](c, []byte(*p)); c.Reading {
		*p = string(b)
	}
}

type unsigned interface {
	uint8 | uint16 | uint32 | uint64
}

// Count writes n as an integer of type T, or reads such an integer. It returns the value that it
// wrote or read, limited to math.MaxInt32.
func Count[T unsigned](c *Codec, n int) int {
	v := T(n)
	Value(c, &v)
	return int(min(uint64(v), math.MaxInt32))
}

// Sized writes the length of b as a T, followed by b. When the Codec reads, Sized ignores b and
// reads such a length and its bytes. It returns the bytes that it wrote or read.
func Sized[T unsigned](c *Codec, b []byte) []byte {
	if n := Count[T](c, len(b)); c.Reading {
		b = make([]byte, min(n, len(c.Bytes)+1)) // limits the allocation; Raw still fails if n is too large
	}
	c.Raw(b)
	return b
}

// Each writes or reads the length n of a list, as Count does. It returns an iterator over the
// numbers from 1 to that length, which ends at the first error. If a length that is read exceeds
// the parameter most, the Codec fails with NoRoom. The parameter what is the name of the items in
// that error.
func Each[T unsigned](c *Codec, n, most int, what string) iter.Seq[int] {
	n = Count[T](c, n)
	if c.Reading && n > most {
		c.Fail("%w", NoRoom(fmt.Sprintf("there is room for %d, and it has %d %s", most, n, what)))
	}
	return func(yield func(int) bool) {
		for i := 1; i <= n && c.Err == nil; i++ {
			if i%ReadAtOnce == 1 && c.Stop != nil && c.Stop() {
				c.Err = errStopped
			} else if !yield(i) {
				return
			}
		}
	}
}

// Element returns a pointer to element i of a list. When the Codec reads, Element first appends a
// zero element to the list, so i should be the list's previous length.
func Element[T any](c *Codec, list *[]T, i int) *T {
	if c.Reading {
		*list = append(*list, *new(T))
	}
	return &(*list)[i]
}

// Section is an optional part of a snapshot, which is stored under its name. A section with Empty
// set is not written.
type Section struct {
	Name  string
	Empty bool
	Code  func(*Codec)
	// Large makes HashOf skip the section. The section's owner hashes the data directly, which
	// avoids a large copy.
	Large bool
}

// Sections writes or reads the named sections with which a snapshot ends. Each section is stored as
// its name, its length and its bytes. A snapshot may lack any section, but its sections must be in
// the same order as the arguments. An unknown section is an error.
func (c *Codec) Sections(all ...Section) {
	for _, s := range all {
		rest, name := c.Bytes, s.Name
		if c.Reading && len(rest) == 0 || !c.Reading && s.Empty || s.Large && c.Format == hashFormat {
			continue
		}
		c.Values(&name)
		if name != s.Name {
			c.Bytes = rest
			continue
		}
		length := Count[uint32](c, 0)
		if start := len(c.Bytes); !c.Reading {
			s.Code(c)
			binary.LittleEndian.PutUint32(c.Bytes[start-4:], uint32(len(c.Bytes)-start))
			continue
		} else if length > start {
			c.Fail("cut short")
			return
		}
		own := Codec{Format: c.Format, Reading: true, Bytes: c.Bytes[:length]}
		c.Bytes = c.Bytes[length:]
		s.Code(&own)
		if own.Err != nil || len(own.Bytes) > 0 {
			c.Fail("section %q: %d bytes are left: %v", name, len(own.Bytes), own.Err)
		}
	}
	if c.Reading && len(c.Bytes) > 0 {
		c.Fail("section %q is unknown here: run the newer program on this replica", Sized[uint8](c, nil))
	}
}

// hashFormat is the Format of the Codec in HashOf. It is higher than every real snapshot format, so
// the hash also covers the fields that only newer formats have.
const hashFormat = math.MaxInt

// HashOf calls code with a Codec that writes, and adds the written bytes to the rolling hash h.
func HashOf(h uint64, code func(*Codec)) uint64 {
	c := Codec{Format: hashFormat}
	code(&c)
	return HashBytes(h, c.Bytes)
}
