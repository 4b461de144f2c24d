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
	if fits = len(msgType) <= len(c.RefMsgType); fits {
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
