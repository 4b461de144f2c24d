package book

import "exchange/book/internal/state"

// Clients that confirm nothing leave up to a million undelivered reports, which every snapshot must
// hold. So a snapshot stores each report as its difference from the previous report of its queue
// (state.Difference).

// reportImage has the fields number and made of a keptReport, and then the words of its event.
type reportImage [2 + eventWords]uint64

// The compiler checks that state.Difference has a bit for each word.
const _ = uint(64 - len(reportImage{}))

// pack writes r, which then becomes the previous report.
func (previous *reportImage) pack(c *state.Codec, r *keptReport) {
	image := reportImage{r.number, uint64(r.made)}
	copy(image[2:], r.words()[:])
	state.Difference(c, previous[:], image[:])
}

// unpack reads r, which then becomes the previous report.
func (previous *reportImage) unpack(c *state.Codec, r *keptReport) error {
	var image reportImage
	state.Difference(c, previous[:], image[:])
	r.number, r.made = image[0], madeWhen(image[1])
	copy(r.words()[:], image[2:])
	// DecodeEvent knows which values an event may have.
	var encoded [MaxEventLen]byte
	_, err := DecodeEvent(r.AppendTo(encoded[:0]), &r.Event)
	return err
}
