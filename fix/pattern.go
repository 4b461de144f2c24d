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
	pieces     []piece        // none: no pattern is known
	commands   []book.Command // the request's own is the last
	instrument Instrument     // of the last request
	revision   uint64         // of the Listings, when instrument was looked up
	// currency and securityType are those of the pattern's text. They have to fit each instrument.
	currency, securityType []byte
	short                  byte // the Side of a short sale, which the commands carry; 0: it is none
	misses                 uint // requests in a row that did not fit
}

// piece is up to eight bytes of a pattern's text, and the blank that follows them.
type piece struct {
	text, mask uint64
	length     uint8
	blank      uint8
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
)

var blankTags = [...]int32{
	blankLength: tagBodyLength, blankSeq: tagMsgSeqNum, blankSent: tagSendingTime, blankID: tagClOrdID,
	blankOrigID: tagOrigClOrdID, blankOrderID: tagOrderID, blankQty: tagOrderQty, blankPrice: tagPrice,
	blankSide: tagSide, blankSymbol: tagSymbol, blankTIF: tagTimeInForce, blankTransact: tagTransactTime,
	blankSum: tagCheckSum,
}

// patternBytes bounds the frames that patterns are for; a power of two.
const patternBytes = 1 << 10

// filled is a frame, and where it has the values of a pattern's blanks. The frame is a copy: with
// room behind it, words can be read without checks of bounds, which took most of the time.
type filled struct {
	frame  [patternBytes + 8]byte
	values [16]struct{ start, end uint16 }
}

func (f *filled) word(at uint) uint64 { return binary.LittleEndian.Uint64(f.frame[at%patternBytes:]) }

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

// notePattern notes a request that went the general way and gave these commands, and may learn it.
func (a *Acceptor) notePattern(in *inbound, commands []book.Command) {
	p := &a.patterns[in.m.msgType()[0]-'D']
	p.misses++
	switch {
	case len(in.m.frame) > patternBytes: // it is never tried
	case in.m.has(tagExpireDate): // its meaning changes with the market's time zone
	case p.misses > mostMisses && p.misses%retryEvery != 0:
		p.pieces = p.pieces[:0]
	case (p.misses > keptMisses || len(p.pieces) == 0) && repeatable(&commands[len(commands)-1]):
		p.learn(in.m, commands)
	}
}

// repeatable tells whether a request was not refused, and has no terms beyond the blanks that are
// counted in its instrument's ticks or lots. Nor is it for an auction: OrdType may say so.
func repeatable(c *book.Command) bool {
	return c.Reason == book.NoReason && c.Flags == 0 && c.Type != book.Budget && c.TIF < book.OnOpen &&
		c.StopPrice|c.Trail|c.MinQty|c.Display == 0 && !c.HasAddedFields() && c.Decimals() == 0
}

func (p *pattern) learn(m *Message, commands []book.Command) {
	p.pieces, p.commands = p.pieces[:0], append(p.commands[:0], commands...)
	p.short = shortMark(m.get(tagSide))
	p.currency = append(p.currency[:0], m.get(tagCurrency)...)
	p.securityType = append(p.securityType[:0], m.get(tagSecurityType)...)
	p.instrument = Instrument{}
	from := int32(0)
	for i, f := range m.fields {
		blank := slices.Index(blankTags[:], f.tag)
		if blank <= noBlank || int(m.first[f.tag]) != i+1 {
			continue
		}
		for text := range slices.Chunk(m.frame[from:f.start], 8) {
			var word [8]byte
			n := copy(word[:], text)
			p.pieces = append(p.pieces,
				piece{text: binary.LittleEndian.Uint64(word[:]), mask: 1<<(8*n) - 1, length: uint8(n)})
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

// fill tells whether a frame is the pattern with a value in each blank. What it reads behind the
// frame's end does not matter: the last value has to end with the frame.
func (f *filled) fill(p *pattern, frame []byte) bool {
	copy(f.frame[:], frame)
	clear(f.values[:])
	at, pieces := uint(0), p.pieces
	for i := range pieces {
		piece := &pieces[i]
		if f.word(at)&piece.mask != piece.text {
			return false
		}
		if at += uint(piece.length); piece.blank == noBlank {
			continue
		}
		start := at
		for firstSOH(f.word(at)) == 0 { // it ends, since the frame has an SOH
			at += 8
		}
		if at += uint(bits.TrailingZeros64(firstSOH(f.word(at)))) / 8; at == start {
			return false
		}
		value := &f.values[int(piece.blank)%len(f.values)]
		value.start, value.end = uint16(start), uint16(at)
	}
	return int(at) == len(frame)-1
}
