// Package state has what all parts of a market's state use for their snapshot sections and hashes.
//
// A part describes its section once, in a method Code that passes each field to a Codec. The same
// method writes the section and reads it, so the two directions cannot differ.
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

// ReadAtOnce is how many items a reader of the whole state takes before it asks whether to stop.
const ReadAtOnce = 128

var errStopped = errors.New("stopped")

// Codec writes values to a snapshot, or reads them from one, as they lie in memory (little endian).
// After the first error it reads only zeros, and Each yields nothing.
type Codec struct {
	// Format is the snapshot's format, from 1.
	Format  int
	Reading bool
	// Bytes is what was written, or what is left to read.
	Bytes []byte
	// Stop is asked now and then whether to give up; nil: never.
	Stop func() bool
	Err  error
}

// Fail notes an error, unless there is one already.
func (c *Codec) Fail(format string, args ...any) {
	if c.Err == nil {
		c.Err = fmt.Errorf(format, args...)
	}
}

// NoRoom is the failure of a snapshot that has more items than the reader's tables can hold.
type NoRoom string

func (n NoRoom) Error() string { return string(n) }

// Raw writes b, or fills it.
func (c *Codec) Raw(b []byte) {
	switch {
	case !c.Reading:
		c.Bytes = append(c.Bytes, b...)
	case c.Err != nil || len(b) > len(c.Bytes):
		c.Fail("cut short")
		clear(b)
	default:
		c.Bytes = c.Bytes[copy(b, c.Bytes):]
	}
}

// Value writes or reads an integer, or an array or a struct of integers without padding.
func Value[T any](c *Codec, p *T) {
	// The market stands still while it is written, so the usual case is a store without a call.
	if at, size := len(c.Bytes), int(unsafe.Sizeof(*p)); !c.Reading && size <= cap(c.Bytes)-at {
		*(*T)(unsafe.Add(unsafe.Pointer(unsafe.SliceData(c.Bytes)), at)) = *p
		c.Bytes = c.Bytes[:at+size]
	} else {
		c.Raw(unsafe.Slice((*byte)(unsafe.Pointer(p)), size))
	}
}

// Values is a slower Value for each of the pointers. It also takes bools, and strings of up to 255
// bytes.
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

// Count writes n as a T, or reads a T. It returns the number.
func Count[T unsigned](c *Codec, n int) int {
	v := T(n)
	Value(c, &v)
	return int(min(uint64(v), math.MaxInt32))
}

// Sized writes b behind its length, or reads such bytes. It returns the bytes.
func Sized[T unsigned](c *Codec, b []byte) []byte {
	if n := Count[T](c, len(b)); c.Reading {
		b = make([]byte, min(n, len(c.Bytes)+1)) // one too many is enough to fail
	}
	c.Raw(b)
	return b
}

// Each writes or reads a count as Count does, and yields the numbers from 1 to the count. A count
// that is read must not be above most; what names the items in that error.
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

// Element is list[i]. When the list is being read, the element is appended first.
func Element[T any](c *Codec, list *[]T, i int) *T {
	if c.Reading {
		*list = append(*list, *new(T))
	}
	return &(*list)[i]
}

// Section is a part of the state that a snapshot has under its name, unless it is Empty.
type Section struct {
	Name  string
	Empty bool
	Code  func(*Codec)
	// Large: HashOf leaves it out. Its owner hashes it, without a copy.
	Large bool
}

// Sections writes or reads the rest of a snapshot: of each section its name, length and bytes.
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

// hashFormat is the Format of a Codec that writes for a hash.
const hashFormat = math.MaxInt

// HashOf takes what code writes into a rolling hash.
func HashOf(h uint64, code func(*Codec)) uint64 {
	c := Codec{Format: hashFormat}
	code(&c)
	return HashBytes(h, c.Bytes)
}
