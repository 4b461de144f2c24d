package fix

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
	"strings"

	"exchange/book"
)

// An order may have fields that ask nothing of the exchange: Account, who traded in what capacity,
// the client's own text. They come back in each of its reports, also in drop copies and when they
// are sent again. The book keeps them as text (book.Details): each field as tag=value, a repeating
// group as one field with groupSeparator between what it consists of. A field that is neither
// understood, ignored nor one of these is a reason to refuse the order. The mark of a short sale,
// the routing fields (routing.go) and a session's echoed tags (listed_tags.go) are kept likewise.

// DetailsSource is what a Directory has besides if reports are to bring back the fields that the
// exchange only carries: the book's table.
type DetailsSource interface {
	// Details gives what the owner said of an order, by the number that an event has.
	Details(number uint32) (book.Details, bool)
}

// CurrencySource is what a Directory has besides if prices are in another currency than USD.
type CurrencySource interface{ Currency() string }

// groupSeparator stands between the fields of a group.
const groupSeparator = 0x02

// carried are the fields that come back as they came, in the versions whose reports have them.
var carried = setOf(tagAccount, tagCommission, tagCommType, tagText, tagSecurityID, tagSecurityIDSource, tagRule80A,
	tagTradeDate, tagExecBroker, tagPositionEffect, tagIssuer, tagSecurityDesc,
	tagClientID, tagSecurityExchange, tagComplianceID, tagSolicitedFlag, tagClearingFirm, tagClearingAccount,
	tagNoPartyIDs, tagTradeOriginationDate, tagCommCurrency,
	tagSecondaryClOrdID, tagOrderCapacity, tagOrderRestrictions, tagAccountType, tagCustOrderCapacity, tagClOrdLinkID,
	tagAcctIDSource,
	tagProduct, tagCFICode, tagManualOrderIndicator, tagCustDirectedOrder, tagReceivedDeptID,
	tagCustOrderHandlingInst, tagOrderHandlingInstSource)

// understood are the fields of orders that terms and the rest of orders.go read.
var understood = setOf(tagClOrdID, tagOrigClOrdID, tagOrderID, tagSymbol, tagSide, tagOrdType, tagTimeInForce, tagPrice,
	tagOrderQty, tagStopPx, tagMinQty, tagMaxFloor, tagDisplayQty,
	tagExecInst, tagExpireTime, tagExpireDate, tagPegOffsetValue, tagCashOrderQty, tagPriceProtectionScope,
	tagSelfMatchPreventionInstruction, tagTransactTime)

func setOf(tags ...int) *tagSet {
	s := &tagSet{}
	for _, tag := range tags {
		s.add(tag)
	}
	return s
}

// ignored are the fields that engines send unasked, and whose values make no difference in a market
// with one venue and one trading session.
var ignored = setOf(tagHandlInst, tagExDestination, tagExDestinationIDSource, tagCustomerOrFirm, tagNoTradingSessions,
	tagTradingSessionID, tagTradingSessionSubID, tagMarketID, tagEncodedTextLen, tagEncodedText)

// usual tells whether a field asks for nothing but what is done anyway. It comes back if reports
// have it, and it is not ignored.
func (a *Acceptor) usual(m *Message, tag int, value []byte) bool {
	switch tag {
	case tagSettlType, tagQtyType:
		return string(value) == "0"
	case tagLocateReqd, tagForexReq:
		return string(value) == "N"
	case tagSecurityType, tagCurrency:
		instrument, _ := a.dir.Instrument(m.get(tagSymbol))
		return a.describes(&instrument, tag, value)
	}
	return ignored.has(tag)
}

func currencyOf(market InstrumentTable) string {
	if s, ok := market.(CurrencySource); ok {
		return s.Currency()
	}
	return "USD"
}

// describe submits what an order or its replacement has to carry, ahead of its own command. It
// gives book.Described if there is any, and the first field that cannot be taken, 0 if there is
// none.
func (a *Acceptor) describe(m *Message) (described book.Conditions, refused int) {
	v := a.session.Version
	text, refused := appendRequestFields(appendShortMark(a.carried[:0], m), m)
	for i := 3; i < len(m.fields); i++ {
		tag := int(m.fields[i].tag)
		rule := &v.fields[tag]
		if !rule.unread {
			continue
		}
		behind := v.behindField(m, i)
		taken := rule.reported && carried.has(tag) || a.usual(m, tag, m.valueAt(i))
		if taken && rule.reported && !ignored.has(tag) {
			text, taken = m.appendGroup(text, m.fields[i:behind])
		}
		i = behind - 1
		if !taken && refused == 0 {
			refused = tag
		}
	}
	return a.submitFields(text), refused
}

// requestFields are the fields that the answer to any other request has to bring back. A field that
// cannot be kept is left out: it must not keep an order from being cancelled.
func (a *Acceptor) requestFields(m *Message) []byte {
	text, _ := appendRequestFields(a.carried[:0], m)
	return text
}

// appendRequestFields appends a request's routing fields and echoed fields. refused is the first
// one that cannot be kept, 0: none.
func appendRequestFields(text []byte, m *Message) (_ []byte, refused int) {
	keep := func(tag int, value []byte) {
		if len(value) == 0 {
			return
		}
		var kept bool
		text, kept = appendCarried(text, tag, value)
		if !kept && refused == 0 {
			refused = tag
		}
	}
	for i := range routes {
		if tag := routes[i].from; m.has(tag) {
			keep(tag, m.get(tag))
		}
	}
	for _, f := range m.echoed {
		keep(int(f.tag), m.frame[f.start:f.end])
	}
	return text, refused
}

// appendShortMark appends Side (54) if the request is about a short sale.
func appendShortMark(text []byte, m *Message) []byte {
	if side := m.get(tagSide); isShort(side) {
		text, _ = appendCarried(text, tagSide, side)
	}
	return text
}

// appendCarried appends a field for the book's details, unless those cannot have it.
func appendCarried(text []byte, tag int, value []byte) (_ []byte, kept bool) {
	with := append(append(append(appendUint(text, uint64(tag)), '='), value...), soh)
	for _, c := range value {
		if c <= groupSeparator { // NUL and SOH too
			return text, false
		}
	}
	if len(with) > book.MaxFields {
		return text, false
	}
	return with, true
}

// appendGroup is appendCarried for a field with the members of its group, if it counts one.
func (m *Message) appendGroup(text []byte, fields []field) (with []byte, kept bool) {
	with = text
	for i, f := range fields {
		if i > 0 {
			with[len(with)-1] = groupSeparator
		}
		with, kept = appendCarried(with, int(f.tag), m.frame[f.start:f.end])
		if !kept {
			return text, false
		}
	}
	return with, true
}

// submitFields submits fields ahead of the command that they belong to. It gives book.Described if
// there are any.
func (a *Acceptor) submitFields(text []byte) (described book.Conditions) {
	for a.carried = text; len(text) > 0; described = book.Described {
		c := a.command(book.Describe, 0)
		if described != 0 {
			c.Flags |= book.OneSide // it goes on
		}
		n := min(len(text), book.MaxText)
		setText(c, text[:n])
		text = text[n:]
	}
	return described
}

// behindField is the position behind the field at i of a valid message, and behind its group.
func (v *Version) behindField(m *Message, i int) int {
	if rule := &v.fields[m.fields[i].tag]; rule.format == formatCount && rule.place == inBody {
		return v.endOfGroup(m, i)
	}
	return i + 1
}

// endOfGroup is the position behind the repeating group that the field at i of a valid message's
// body counts: that of the next field which the message itself may have, or of the trailer.
func (v *Version) endOfGroup(m *Message, i int) int {
	allowed := &v.message(m.msgType()).allowed
	for i++; i < len(m.fields); i++ {
		if tag := int(m.fields[i].tag); allowed.has(tag) || v.fields[tag].place != inBody {
			break
		}
	}
	return i
}

// reportField is a field of the details: its tag, and where it is in reportDetails.text.
type reportField struct{ tag, start, end int }

// reportDetails are what the details of the order that was reported last say, ready to be sent. The
// next report often has the same.
type reportDetails struct {
	of        detailsKey
	selfTrade bool          // the order has a self-trade mode
	text      []byte        // each field behind an SOH
	fields    []reportField // in ascending order
	// sent is how many of the fields the report has so far, and next the tag of the one that
	// follows.
	sent, next int
	// Where the buffer has the report's body, and the place of CopyMsgIndicator (originals.go).
	bodyAt, indicatorAt int
	// short is the Side of a short sale, or 0. routing has the header's extras, echoed the last
	// fields of the body, each behind an SOH.
	short           byte
	routing, echoed []byte

	// The session's EchoTags. copies: it is a drop-copy session, for which no routing is meant.
	echo   []int
	copies bool
}

// detailsKey is all that reportDetails depend on.
type detailsKey struct {
	number     uint32
	instrument uint16
	// tellsTerms is set only if it changes Text (58): see detailTerms.
	slides, tellsTerms bool
}

// noLongerKept takes the place of details that the book has dropped: a fill without its Account is
// better than no fill.
const noLongerKept = "58=the order's carried fields are no longer kept\x01"

// detailsOf returns the details for a report, of which none has been sent.
func (ctx *EncodeContext) detailsOf(ev *book.Event, instrument *Instrument) *reportDetails {
	if ctx.details == nil {
		ctx.details = new(reportDetails)
	}
	d, key := ctx.details, detailsKey{number: ev.Details(), instrument: ev.Instrument}
	key.slides = ev.Conditions&book.PostOnlySlide != 0
	key.tellsTerms = (key.slides || d.selfTrade) && tellsTerms(ev)
	if key != d.of {
		d.of, d.fields, d.short, d.routing, d.echoed = detailsKey{}, d.fields[:0], 0, d.routing[:0], d.echoed[:0]
		if source, ok := ctx.Instruments.(DetailsSource); ok && key.number != 0 {
			what, kept := source.Details(key.number)
			if !kept {
				what.Fields = noLongerKept
			}
			d.of, d.selfTrade = key, what.SelfTrade != 0
			d.of.tellsTerms = (key.slides || d.selfTrade) && tellsTerms(ev)
			d.prepare(ev, &what, instrument, ctx)
		}
	}
	d.sent, d.next = 0, math.MaxInt
	if len(d.fields) > 0 {
		d.next = d.fields[0].tag
	}
	return d
}

// answerDetails is detailsOf for an answer that is no ExecutionReport.
func (ctx *EncodeContext) answerDetails(ev *book.Event) *reportDetails {
	instrument, known := ctx.Instruments.InstrumentByNumber(ev.Instrument)
	if !known {
		instrument = anyInstrument
	}
	return ctx.detailsOf(ev, &instrument)
}

// value is that of one of the fields, nil if there is none with the tag.
func (d *reportDetails) value(tag int) []byte {
	for _, f := range d.fields {
		if f.tag == tag {
			return asItCame(d.text[f.start+1:f.end], tag)
		}
	}
	return nil
}

// finish appends the echoed fields, and finishes the message.
func (d *reportDetails) finish(e *encoder) []byte {
	if len(d.echoed) > 0 {
		e.end(append(e.buf[:len(e.buf)-1], d.echoed...))
	}
	return e.finish()
}

// before appends the fields that precede the one with a tag, which the report says itself. A field
// of the details with the same tag is left out.
func (d *reportDetails) before(b []byte, tag int) []byte {
	if d.next <= tag {
		return d.appendUpTo(b, tag)
	}
	return b
}

func (d *reportDetails) appendUpTo(b []byte, tag int) []byte {
	for ; d.sent < len(d.fields); d.sent++ {
		f := d.fields[d.sent]
		if f.tag > tag {
			d.next = f.tag
			return b
		}
		if f.tag < tag {
			b = append(b, d.text[f.start:f.end]...)
		}
	}
	d.next = math.MaxInt
	return b
}

// prepare lists the fields in ascending order, as far as reports of the version have them. Of two
// with one tag the owner's own stays.
func (d *reportDetails) prepare(ev *book.Event, what *book.Details, instrument *Instrument, ctx *EncodeContext) {
	e := encoderOn(append(append(d.text[:0], soh), what.Fields[:strings.LastIndexByte(what.Fields, soh)+1]...))
	e.detailTerms(ev, what, instrument, ctx)
	end := len(e.buf) - 1
	d.text = slices.Grow(e.buf, vectorBytes)[:len(e.buf)+vectorBytes] // for restoreField
	routed := false
	for start := 0; start < end; {
		tag, _ := parseTag(d.text, start+1)
		f := reportField{tag, start, restoreField(d.text, start+1)}
		start = f.end
		switch {
		case tag == tagSide:
			d.short = d.text[f.end-1]
		case slices.Contains(d.echo, tag):
			d.echoed = append(d.echoed, d.text[f.start:f.end]...)
		case uint(tag) >= indexedTags:
		case ctx.Version.fields[tag].reported:
			d.insert(f)
		case ctx.Version.fields[tag].place == inHeader:
			routed = true
		}
	}
	if routed && !d.copies {
		d.routing = appendReversed(d.routing, d.text[1:end+1])
	}
}

// restoreField returns where the field at pos ends. A group's separators become SOHs again. The
// text must have an SOH from pos on, and vectorBytes behind that.
func restoreField(text []byte, pos int) int {
	if hasAVX2 {
		return pos + restoreFieldAVX2(&text[pos])
	}
	return restoreFieldSoft(text, pos)
}

func restoreFieldSoft(text []byte, pos int) int {
	const ones, low = 0x0101010101010101, 0x7f7f7f7f7f7f7f7f
	for ; ; pos += 8 {
		eight := (*[8]byte)(text[pos : pos+8])
		word := binary.LittleEndian.Uint64(eight[:])
		end, other := firstSOH(word), word^ones*groupSeparator
		separators := ^(other&low + low | other | low) >> 7 // 1 in each byte that is a separator
		separators &= end&-end - 1                          // of this field only
		binary.LittleEndian.PutUint64(eight[:], word-separators*(groupSeparator-soh))
		if end != 0 {
			return pos + bits.TrailingZeros64(end)>>3
		}
	}
}

// insert adds a field in its place, unless there is one with its tag.
func (d *reportDetails) insert(f reportField) {
	at := len(d.fields)
	for at > 0 && d.fields[at-1].tag >= f.tag {
		at--
	}
	if at == len(d.fields) {
		d.fields = append(d.fields, f)
	} else if d.fields[at].tag != f.tag {
		d.fields = slices.Insert(d.fields, at, f)
	}
}

// What a report says in Text (58), if there is nothing else, of what its version has no field for.
const (
	slides    = "PriceProtectionScope (1092) 1"
	selfTrade = "SelfMatchPreventionInstruction (2964) "
)

// selfMatchInstructions has 0 for every other mode: a refused order may have asked for any.
var selfMatchInstructions = [256]byte{book.CancelNewest: '1', book.CancelOldest: '2', book.CancelBoth: '3',
	book.DecrementAndCancel: '4'}

// tellsTerms tells whether a report is about what an order is, and not about what happened to it.
func tellsTerms(ev *book.Event) bool {
	return ev.Kind == book.Accepted || ev.Kind == book.Replaced || ev.Kind == book.Told
}

// detailTerms writes the terms that only details have: those in force, which a replace may have
// changed.
func (e *encoder) detailTerms(ev *book.Event, d *book.Details, instrument *Instrument, ctx *EncodeContext) {
	shares := func(tag int, lots int64) {
		if lots != 0 {
			e.quantity(tag, instrument, lots)
		}
	}
	shares(tagMinQty, d.MinQty)
	shares(tagMaxFloor, d.Display)
	shares(tagDisplayQty, d.Display)
	if d.Expire != 0 {
		e.expiry(d.Expire, ctx)
	}
	if d.Trail != 0 {
		e.price(tagPegOffsetValue, instrument, d.Trail)
	}
	instruction := selfMatchInstructions[d.SelfTrade]
	if ctx.dictionary.hasSelfMatch(instruction) {
		e.char(tagSelfMatchPreventionInstruction, instruction)
		return
	}
	if !tellsTerms(ev) {
		return
	}
	switch slide := ev.Conditions&book.PostOnlySlide != 0 && ctx.Version.ApplVerID == ""; {
	case instruction != 0 && slide:
		e.text(tagText, slides+", "+selfTrade+string(instruction))
	case instruction != 0:
		e.text(tagText, selfTrade+string(instruction))
	case slide:
		e.text(tagText, slides)
	}
}

// expiry writes when an order ends: as ExpireTime (126), and as ExpireDate (432) where it is the
// end of a day.
func (e *encoder) expiry(ns int64, ctx *EncodeContext) {
	if ns == book.NoEnd {
		e.text(tagExpireDate, noEndDate)
		return
	}
	e.time(tagExpireTime, ns, ctx.Precision, &ctx.second)
	if days, found := dateEndingAt(ns, timeZones(ctx.Instruments)); found {
		year, month, date := civil(days)
		e.uint(tagExpireDate, uint64(year*10000+month*100+date))
	}
}
