package fix

import (
	"exchange/book"
	"exchange/internal/fixedpoint"
)

// The fee of a fill, or the fee that a trade cancel returns. A rebate is negative.

// appendCommission appends a fee as Commission (12) and CommType (13), in place of those that the
// client has entered. It is for FIX.4.2, whose reports have no other field for it.
func appendCommission(b []byte, fee int64, in *Instrument, d *reportDetails) []byte {
	b = fixedpoint.Append(append(d.before(b, tagCommission), "\x0112="...), fee, in.Decimals.Fee(), 2)
	return append(d.before(b, tagCommType), "\x0113=3"...) // an absolute amount
}

// appendMiscFee appends a fee as the group NoMiscFees (136). Each field follows an SOH.
func appendMiscFee(b []byte, fee int64, in *Instrument, ctx *EncodeContext) []byte {
	b = fixedpoint.Append(append(b, "\x01136=1\x01137="...), fee, in.Decimals.Fee(), 2)
	b = append(append(b, "\x01138="...), listingOf(ctx.Instruments, in.Number).Quote...)
	return append(b, "\x01139=4"...) // a fee of the exchange
}

// tradeFee writes the fee of a trade's side, if it has one.
func (e *encoder) tradeFee(t *book.TradeReport, ctx *EncodeContext) {
	if in, known := ctx.Instruments.InstrumentByNumber(t.Instrument); known && t.Fee != 0 {
		e.end(appendMiscFee(e.buf[:len(e.buf)-1], t.Fee, &in, ctx))
	}
}

// largestOrderText returns the text for an order that is refused because it is too large.
func largestOrderText(in *Instrument) string {
	return string(in.appendQuantity([]byte(book.QuantityOutOfRange.String()+": the largest order is "),
		book.MaxShares/in.Lot))
}
