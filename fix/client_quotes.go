package fix

// Quotes has the fields of a client's MassQuote. The Initiator does not keep the slices.
type Quotes struct {
	// ID is the QuoteID (117), which the acknowledgements repeat. It need not be unique.
	ID []byte
	// Entries may have up to book.MaxQuoteEntries elements.
	Entries []Quote
	// ResetProtection (9773=Y) first ends a freeze of the market maker protection.
	ResetProtection bool
}

// Quote sets the session's bid and offer in one instrument. It has the units of Order.
type Quote struct {
	// ID is the QuoteEntryID (299), of up to 32 bytes. It is the ClOrdID in the reports of both
	// sides, and need not be unique. The default is the symbol.
	ID, Symbol []byte
	// A size is the open quantity, and 0 deletes the side.
	BidPx, BidSize, OfferPx, OfferSize int64
	// KeepBid and KeepOffer leave a side as it is, so that a size that has traded is not restored.
	KeepBid, KeepOffer bool
}

// MassQuote sends a MassQuote (i), and returns its sequence number. The exchange acknowledges (b)
// each failed side, and then the message. Received.Reason is -1 unless something has failed.
//
// A MassQuote that waits more than a second for a connection only deletes its sides. So send fresh
// quotes after each logon.
func (i *Initiator) MassQuote(now int64, q *Quotes) uint64 {
	e := encoderOn(i.scratch[:0])
	e.bytes(tagQuoteID, q.ID)
	e.char(tagQuoteResponseLevel, '2')
	e.char(tagNoQuoteSets, '1')
	e.char(tagQuoteSetID, '1')
	if i.cfg.Version.isFIX42 { // Only this version requires the field.
		e.text(tagUnderlyingSymbol, noSymbol)
	}
	e.uint(tagTotNoQuoteEntries, uint64(len(q.Entries)))
	e.uint(tagNoQuoteEntries, uint64(len(q.Entries)))
	for k := range q.Entries {
		i.encodeQuote(&e, &q.Entries[k])
	}
	if q.ResetProtection {
		e.char(tagMMProtectionReset, 'Y')
	}
	i.scratch = e.buf
	return i.Send(now, "i", e.buf)
}

func (i *Initiator) encodeQuote(e *encoder, q *Quote) {
	d, id := i.decimals[string(q.Symbol)], q.ID
	if len(id) == 0 {
		id = q.Symbol
	}
	e.bytes(tagQuoteEntryID, id)
	e.bytes(tagSymbol, q.Symbol)
	if !q.KeepBid {
		e.decimal(tagBidPx, q.BidPx, d.Price(), 0)
	}
	if !q.KeepOffer {
		e.decimal(tagOfferPx, q.OfferPx, d.Price(), 0)
	}
	if !q.KeepBid {
		e.decimal(tagBidSize, q.BidSize, d.Quantity(), 0)
	}
	if !q.KeepOffer {
		e.decimal(tagOfferSize, q.OfferSize, d.Quantity(), 0)
	}
}

// QuoteCancel sends a QuoteCancel (Z) with the given QuoteID, and returns its sequence number. It
// deletes the session's quotes in the symbols, or all its quotes if there is no symbol.
func (i *Initiator) QuoteCancel(now int64, id []byte, symbols ...[]byte) uint64 {
	e := encoderOn(i.scratch[:0])
	e.bytes(tagQuoteID, id)
	e.char(tagQuoteResponseLevel, '2')
	if len(symbols) == 0 {
		e.char(tagQuoteCancelType, '4')
	} else {
		e.char(tagQuoteCancelType, '1')
		e.uint(tagNoQuoteEntries, uint64(len(symbols)))
	}
	for _, symbol := range symbols {
		e.bytes(tagSymbol, symbol)
	}
	i.scratch = e.buf
	return i.Send(now, "Z", e.buf)
}

// renew gives a message that has waited the time of its first transmission. The venue then cannot
// see its age, so an old MassQuote gets PossResend, which keeps its prices out of the book.
func (r *sentRecord) renew(now int64) {
	if r.msgType == "i" && now-r.time > staleQuoteAfter && extra(r.body, tagPossResend) == nil {
		r.possResend = true
	}
	r.time = now
}
