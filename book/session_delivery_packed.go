package book

import (
	"encoding/binary"
	"math/bits"

	"exchange/book/internal/state"
)

// Clients that confirm nothing leave up to a million undelivered reports, which every snapshot must
// hold. So a snapshot stores each report as its difference from the previous report of its queue.
// A packed report begins with a uvarint that has one bit for each word of its reportImage that
// differs. A varint with the difference follows for each of those words.

// reportImage has the fields number and made of a keptReport, and then the words of its event.
type reportImage [2 + eventWords]uint64

const maxPackedReport = (1 + len(reportImage{})) * binary.MaxVarintLen64

// The compiler checks that each word has a bit.
const _ = uint(64 - len(reportImage{}))

// pack writes r, which then becomes the previous report.
func (previous *reportImage) pack(c *state.Codec, r *keptReport) {
	image := reportImage{r.number, uint64(r.made)}
	copy(image[2:], r.words()[:])
	var differs uint64
	for i := range image {
		if image[i] != previous[i] {
			differs |= 1 << i
		}
	}
	b := binary.AppendUvarint(state.Grow(c.Bytes, maxPackedReport), differs)
	for ; differs != 0; differs &= differs - 1 {
		i := bits.TrailingZeros64(differs)
		b = binary.AppendVarint(b, int64(image[i]-previous[i]))
	}
	c.Bytes, *previous = b, image
}

// unpack reads r, which then becomes the previous report.
func (previous *reportImage) unpack(c *state.Codec, r *keptReport) error {
	differs, at := binary.Uvarint(c.Bytes)
	if at <= 0 || bits.Len64(differs) > len(previous) {
		return ErrValue
	}
	for ; differs != 0; differs &= differs - 1 {
		difference, n := binary.Varint(c.Bytes[at:])
		if n <= 0 {
			return ErrValue
		}
		previous[bits.TrailingZeros64(differs)] += uint64(difference)
		at += n
	}
	c.Bytes = c.Bytes[at:]
	r.number, r.made = previous[0], madeWhen(previous[1])
	copy(r.words()[:], previous[2:])
	// DecodeEvent knows which values an event may have.
	var encoded [MaxEventLen]byte
	_, err := DecodeEvent(r.AppendTo(encoded[:0]), &r.Event)
	return err
}
