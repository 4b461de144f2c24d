package fix

import "exchange/book"

// The market copies the content of a book.SessionMessage into its event without reading it. This
// file alone knows which of those fields carries which value.

// The Codes of the messages that only this package knows. They are FIX's MsgTypes.
const (
	codeHeartbeat          = '0'
	codeSequenceReset      = '4'
	codeBusinessReject     = 'j'
	codeMarketSnapshot     = 'W'
	codeMarketIncrement    = 'X'
	codeMarketDataReject   = 'Y'
	codeSecurityDefinition = 'd'
	codeSecurityStatus     = 'f'
	codeSessionStatus      = 'h'
	codeSecurityList       = 'y'
)

// setRejectedTag packs the RefTagID (371) of a Reject; 0: it has none.
func setRejectedTag(c *book.Command, tag uint16) { c.RefTag = tag }
func rejectedTag(ev *book.Event) uint16          { return ev.RefTag }

// setRejectedType packs the RefMsgType (372) of a Reject or BusinessMessageReject, if it fits.
func setRejectedType(c *book.Command, msgType []byte) (fits bool) {
	fits = len(msgType) <= len(c.RefMsgType)
	if fits {
		copy(c.RefMsgType[:], msgType)
	}
	return fits
}

func rejectedType(ev *book.Event) []byte { return trimNULs(ev.RefMsgType[:]) }

// setRivalMark packs the mark by which a refused connection knows its own Logout.
func setRivalMark(c *book.Command, mark uint16) { c.RefTag = mark }
func rivalMark(ev *book.Event) uint16           { return ev.RefTag }

// setSubscribed packs the instrument of a market data message. A MarketDataRequestReject has one
// only if it ends a subscription.
func setSubscribed(c *book.Command, instrument uint16) { c.RefTag = instrument }
func subscribed(ev *book.Event) (instrument uint16)    { return ev.RefTag }

// definition is the instrument of a SecurityDefinition (0: none), and how many the answer has.
type definition struct{ instrument, total uint16 }

func (d definition) pack(c *book.Command)    { c.RefTag, c.Seconds = d.instrument, d.total }
func definitionOf(ev *book.Event) definition { return definition{ev.RefTag, ev.Seconds} }

// listRange is the first and the last instrument of a SecurityList; first 0: it has none.
type listRange struct{ first, last uint16 }

func (r listRange) pack(c *book.Command)   { c.RefTag, c.Seconds = r.first, r.last }
func listRangeOf(ev *book.Event) listRange { return listRange{ev.RefTag, ev.Seconds} }

// fillFragment names the first of the numbers in a command, and returns the rest.
func fillFragment(c *book.Command, numbers []uint16) (rest []uint16) {
	if len(numbers) == 0 {
		return nil
	}
	r, rest := listRange{numbers[0], numbers[0]}, numbers[1:]
	for n := 1; n < symbolsAtOnce && len(rest) > 0 && int(rest[0]-r.first) < 8*len(c.OrigID); n++ {
		for gap := r.last + 1 - r.first; gap < rest[0]-r.first; gap++ {
			c.OrigID[gap/8] |= 1 << (gap % 8)
		}
		r.last, rest = rest[0], rest[1:]
	}
	r.pack(c)
	if len(rest) > 0 {
		c.Flags |= moreFollows
	}
	return rest
}

// fragmentOf returns the numbers that fillFragment has named.
func fragmentOf(ev *book.Event) (numbers []uint16) {
	r := listRangeOf(ev)
	for i := 0; r.first != 0 && i <= int(r.last-r.first) && i < 8*len(ev.OrigID); i++ {
		if ev.OrigID[i/8]>>(i%8)&1 == 0 {
			numbers = append(numbers, r.first+uint16(i))
		}
	}
	return numbers
}
