package ouch

import (
	"encoding/binary"
	"fmt"
	"math/bits"
)

// Tag identifies an optional field of a message.
type Tag uint8

const (
	TagSecondaryOrderRef   Tag = 1
	TagFirm                Tag = 2
	TagMinQty              Tag = 3
	TagCustomerType        Tag = 4
	TagMaxFloor            Tag = 5
	TagPriceType           Tag = 6
	TagPegOffset           Tag = 7
	TagDiscretionPrice     Tag = 9
	TagDiscretionPriceType Tag = 10
	TagDiscretionPegOffset Tag = 11
	TagPostOnly            Tag = 12
	TagRandomReserves      Tag = 13
	TagRoute               Tag = 14
	TagExpireTime          Tag = 15
	TagTradeNow            Tag = 16
	TagHandleInst          Tag = 17
	TagBBOWeight           Tag = 18
	TagReferencePrice      Tag = 19
	TagReferencePriceType  Tag = 20
	TagDisplayQuantity     Tag = 22
	TagDisplayPrice        Tag = 23
	TagGroupID             Tag = 24
	TagSharesLocated       Tag = 25
	TagLocateBroker        Tag = 26
	TagSide                Tag = 27
	TagUserRefIdx          Tag = 28
	tags                       = 29
)

// tagLen has the length of each tag's value in bytes, or 0 for an unknown tag.
var tagLen = [tags]uint8{
	TagSecondaryOrderRef: 8, TagFirm: 4, TagMinQty: 4, TagCustomerType: 1, TagMaxFloor: 4, TagPriceType: 1,
	TagPegOffset: 4, TagDiscretionPrice: 8,
	TagDiscretionPriceType: 1, TagDiscretionPegOffset: 4, TagPostOnly: 1, TagRandomReserves: 4, TagRoute: 4,
	TagExpireTime: 4, TagTradeNow: 1,
	TagHandleInst: 1, TagBBOWeight: 1, TagReferencePrice: 8, TagReferencePriceType: 1, TagDisplayQuantity: 4,
	TagDisplayPrice: 8, TagGroupID: 2,
	TagSharesLocated: 1, TagLocateBroker: 4, TagSide: 1, TagUserRefIdx: 1,
}

// maxAppendage is the greatest length of a message's optional fields (its appendage) that AppendTo
// writes. Such an appendage has every tag once.
const maxAppendage = 2 + 2*26 + 85

// Tags holds the optional fields of a message. Each value is stored as a uint64. Text is stored
// with its first byte as the most significant one. PegOffset and DiscretionPegOffset are signed,
// and are stored in two's complement.
type Tags struct {
	// The field set has one bit for each tag that is present. The values of absent tags are
	// meaningless.
	set    uint32
	values [tags]uint64
}

// Has reports whether the tag is present.
func (t *Tags) Has(tag Tag) bool { return t.set>>tag&1 != 0 }

// Empty reports whether no tag is present.
func (t *Tags) Empty() bool { return t.set == 0 }

// Number returns a tag's value, or 0 if the tag is absent.
func (t *Tags) Number(tag Tag) uint64 {
	if !t.Has(tag) {
		return 0
	}
	return t.values[tag]
}

// Letter returns the value of a one-byte tag, or 0 if the tag is absent.
func (t *Tags) Letter(tag Tag) byte { return byte(t.Number(tag)) }

// UserRefIdx returns the message's channel, which is a separate sequence of UserRefNums within the
// session. It returns 0 if the tag UserRefIdx is absent.
func (t *Tags) UserRefIdx() uint8 { return uint8(t.Number(TagUserRefIdx)) }

// Text returns the value of a tag with four characters, or four zero bytes if the tag is absent.
func (t *Tags) Text(tag Tag) (v Firm) {
	binary.BigEndian.PutUint32(v[:], uint32(t.Number(tag)))
	return v
}

// Set adds a tag, or changes its value. It panics if the tag is unknown.
func (t *Tags) Set(tag Tag, value uint64) {
	if tag >= tags || tagLen[tag] == 0 {
		panic(fmt.Sprintf("ouch: tag %d is not known", tag))
	}
	t.set |= 1 << tag
	t.values[tag] = value
}

// SetText is like Set, for a tag whose value has four characters.
func (t *Tags) SetText(tag Tag, v Firm) { t.Set(tag, uint64(binary.BigEndian.Uint32(v[:]))) }

// Clear removes all tags.
func (t *Tags) Clear() { t.set = 0 }

// append appends the encoded appendage to dst: first its length, then the tags in ascending order.
func (t *Tags) append(dst []byte) []byte {
	start := len(dst)
	dst = append(dst, 0, 0)
	for s := t.set; s != 0; s &= s - 1 {
		tag := bits.TrailingZeros32(s)
		n := tagLen[tag]
		dst = append(dst, n+1, byte(tag))
		for shift := 8 * int(n-1); shift >= 0; shift -= 8 {
			dst = append(dst, byte(t.values[tag]>>shift))
		}
	}
	binary.BigEndian.PutUint16(dst[start:], uint16(len(dst)-start-2))
	return dst
}

// parse decodes the bytes after a message's fixed fields. They must be empty or exactly one
// appendage. Unknown tags are skipped. If a tag appears twice, its last value is used.
func (t *Tags) parse(b []byte) error {
	t.set = 0
	if len(b) == 0 {
		return nil
	}
	if len(b) == 1 || int(binary.BigEndian.Uint16(b)) != len(b)-2 {
		return fmt.Errorf("%w: %d bytes after the fields are not an appendage", ErrMessage, len(b))
	}
	for b = b[2:]; len(b) > 0; {
		n := int(b[0])
		if n < 1 || n > len(b)-1 {
			return fmt.Errorf("%w: a tag of %d bytes where %d are left", ErrMessage, n, len(b)-1)
		}
		tag, value := Tag(b[1]), b[2:1+n]
		b = b[1+n:]
		if tag >= tags || tagLen[tag] == 0 {
			continue
		}
		if len(value) != int(tagLen[tag]) {
			return fmt.Errorf("%w: tag %d of %d bytes, %d are right", ErrMessage, tag, len(value), tagLen[tag])
		}
		v := uint64(0)
		for _, c := range value {
			v = v<<8 | uint64(c)
		}
		t.set |= 1 << tag
		t.values[tag] = v
	}
	return nil
}
