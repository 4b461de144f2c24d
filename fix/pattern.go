package fix

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"exchange/book"
)

// pattern is a client's order, cancel or replacement with blanks in place of the values that change
// from one to the next. A frame that differs from it in the blanks only has passed all other checks
// already, and gives the same commands but for those values. This is the fast path of a whole
// request. It takes only those that pass every check, and leaves the rest to the general path;
// FuzzPattern keeps both equal.
type pattern struct {
	pieces     []piece // none: no pattern is known
	command    book.Command
	carried    carriedPattern // what is submitted ahead of the command
	instrument Instrument     // of the last request
	revision   uint64         // of the Listings, when instrument was looked up
	// currency and securityType are those of the pattern's text. They have to fit each instrument.
	currency, securityType []byte
	short                  byte // the Side of a short sale, which the commands carry; 0: it is none
	misses                 uint // requests in a row that did not fit
}

// piece is a part of a pattern's text, and the blank that follows it.
type piece struct {
	text   [vectorBytes]byte
	mask   uint32 // a bit for each byte of the text
	length uint8
	blank  uint8
}

// The fields that are blanks.
const (
	noBlank = iota
	blankLength
	blankSeq
	blankSent
	blankID
	blankOrigID
	blankOrderID
	blankQty
	blankPrice
	blankSide
	blankSymbol
	blankTIF
	blankTransact
	blankSum
	blankUnread  // any text of a cancel that makes no difference
	blankCarried // the first of those in pattern_carried.go
	blanks       = 32
)

var blankTags = [...]int32{
	blankLength: tagBodyLength, blankSeq: tagMsgSeqNum, blankSent: tagSendingTime, blankID: tagClOrdID,
	blankOrigID: tagOrigClOrdID, blankOrderID: tagOrderID, blankQty: tagOrderQty, blankPrice: tagPrice,
	blankSide: tagSide, blankSymbol: tagSymbol, blankTIF: tagTimeInForce, blankTransact: tagTransactTime,
	blankSum: tagCheckSum,
}

// patternBytes bounds the frames that patterns are for; a power of two.
const patternBytes = 1 << 10

// filled is a frame, and where it has the values of a pattern's blanks. The frame is a copy: with a
// NUL and room behind it, vectors can be read without checks of bounds.
type filled struct {
	frame  [patternBytes + vectorBytes]byte
	values [blanks]struct{ start, end uint16 }
}

// value is empty if the pattern has no such blank.
func (f *filled) value(blank int) []byte {
	return f.frame[f.values[blank].start%patternBytes : f.values[blank].end%patternBytes]
}

const (
	// keptMisses: a pattern outlives so many requests in a row that do not fit it.
	keptMisses = 1
	// After mostMisses, patterns are made and tried for one request in retryEvery only: the client
	// changes more than the blanks.
	mostMisses, retryEvery = 8, 64
)

// notePattern notes a request that went the general way and gave a command, and may learn it.
func (a *Acceptor) notePattern(in *inbound, c *book.Command) {
	p := &a.patterns[in.m.msgType()[0]-'D']
	p.misses++
	switch {
	case len(in.m.frame) > patternBytes: // it is never tried
	case in.m.has(tagExpireDate): // its meaning changes with the market's time zone
	case p.misses > mostMisses && p.misses%retryEvery != 0:
		p.pieces = p.pieces[:0]
	case (p.misses > keptMisses || len(p.pieces) == 0) && repeatable(c):
		p.learn(a.session.Version, in.m, c, a.carried)
	}
}

// repeatable tells whether a request was not refused, and has no terms beyond the blanks that are
// counted in its instrument's ticks or lots. Nor is it for an auction: OrdType may say so.
func repeatable(c *book.Command) bool {
	return c.Reason == book.NoReason && c.Flags == 0 && c.Type != book.Budget && c.TIF < book.OnOpen &&
		c.StopPrice|c.Trail|c.MinQty|c.Display == 0 && !c.HasAddedFields() && c.Decimals() == 0
}

func (p *pattern) learn(v *Version, m *Message, c *book.Command, carried []byte) {
	p.pieces, p.command = p.pieces[:0], *c
	p.carried.learn(carried)
	p.short = shortMark(m.get(tagSide))
	p.currency = append(p.currency[:0], m.get(tagCurrency)...)
	p.securityType = append(p.securityType[:0], m.get(tagSecurityType)...)
	p.instrument = Instrument{}
	from := int32(0)
	for i, f := range m.fields {
		blank := slices.Index(blankTags[:], f.tag)
		switch {
		case blank > noBlank && int(m.first[f.tag]) == i+1:
		case !v.carriesAnyText(int(f.tag)):
			continue
		case c.Kind == book.Cancel:
			blank = blankUnread
		default:
			blank = p.carried.addBlank(int(f.tag), m.valueAt(i))
			if blank == noBlank {
				continue
			}
		}
		for text := range slices.Chunk(m.frame[from:f.start], vectorBytes) {
			next := piece{mask: uint32(uint64(1)<<len(text) - 1), length: uint8(len(text))}
			copy(next.text[:], text)
			p.pieces = append(p.pieces, next)
		}
		p.pieces[len(p.pieces)-1].blank, from = uint8(blank), f.end
	}
}

func shortMark(side []byte) byte {
	if isShort(side) {
		return side[0]
	}
	return 0
}

// fill tells whether a frame is the pattern with a value in each blank. No value has a NUL or a
// groupSeparator: such a byte ends the value, and the next piece begins with an SOH. The pattern
// must be known, and the frame at most patternBytes long.
func (f *filled) fill(p *pattern, frame []byte) bool {
	f.load(frame)
	if frame[len(frame)-1] != soh {
		return false
	}
	if hasAVX2 {
		return matchAVX2(f, &p.pieces[0], len(p.pieces), len(frame))
	}
	return f.matchSoft(p.pieces, len(frame))
}

func (f *filled) load(frame []byte) {
	f.frame[copy(f.frame[:patternBytes], frame)] = 0
	clear(f.values[:blankUnread])
}

// matchSoft tells whether the pieces with their blanks are all of the frame but its last byte.
func (f *filled) matchSoft(pieces []piece, length int) bool {
	const ones, tops = 0x0101010101010101, 0x8080808080808080
	at := 0
	for i := range pieces {
		p := &pieces[i]
		start := at + int(p.length)
		if start >= length || string(f.frame[at:start]) != string(p.text[:p.length]) {
			return false
		}
		at = start
		if p.blank == noBlank {
			continue
		}
		for ; ; at += 8 {
			word := binary.LittleEndian.Uint64(f.frame[at:])
			if ends := (word - ones*(groupSeparator+1)) &^ word & tops; ends != 0 { // as in firstSOH
				at += bits.TrailingZeros64(ends) / 8
				break
			}
		}
		if at == start {
			return false
		}
		f.values[p.blank].start, f.values[p.blank].end = uint16(start), uint16(at)
	}
	return at == length-1
}
