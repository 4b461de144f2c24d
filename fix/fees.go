package fix

import (
	"exchange/book"
	"exchange/internal/fixedpoint"
)

// This file encodes the fee of a fill, and the fee that a trade cancel refunds. A rebate is a
// negative fee.

// appendCommission appends a fee as Commission (12) and CommType (13). They replace any fields with
// these tags that the client sent in the order. It is for FIX.4.2, whose reports have no other
// field for a fee.
func appendCommission(b []byte, fee int64, in *Instrument, d *reportDetails) []byte {
	b = fixedpoint.Append(append(d.before(b, tagCommission), "\x0112="...), fee, in.Decimals.Fee(), 2)
	return append(d.before(b, tagCommType), "\x0113=3"...) // CommType 3 is an absolute amount
}

// appendMiscFee appends a fee as the repeating group NoMiscFees (136). It writes the SOH before
// each field, not after it.
func appendMiscFee(b []byte, fee int64, in *Instrument, ctx *EncodeContext) []byte {
	b = fixedpoint.Append(append(b, "\x01136=1\x01137="...), fee, in.Decimals.Fee(), 2)
	b = append(append(b, "\x01138="...), listingOf(ctx.Directory, in.Number).Quote...)
	return append(b, "\x01139=4"...) // MiscFeeType 4 is an exchange fee
}

// tradeFee writes the fee of one side of a trade, unless the fee is 0 or the instrument is unknown.
func (e *encoder) tradeFee(t *book.TradeReport, ctx *EncodeContext) {
	if in, known := ctx.Directory.InstrumentByNumber(t.Instrument); known && t.Fee != 0 {
		e.end(appendMiscFee(e.buf[:len(e.buf)-1], t.Fee, &in, ctx))
	}
}

// largestOrderText returns the Text (58) for an order that is rejected because its quantity is too
// large.
func largestOrderText(in *Instrument) string {
	return string(in.appendQuantity([]byte(book.QuantityOutOfRange.String()+": the largest order is "),
		book.MaxShares/in.Lot))
}
