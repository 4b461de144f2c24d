package ws

import (
	"cmp"
	"hash/crc32"
	"slices"

	"exchange/marketdata/depth"
)

// checksumLevels is how many levels of each side the checksum covers.
const checksumLevels = 10

// priceLevel identifies a price level of a book.
type priceLevel struct {
	side  byte
	price uint32
}

// levelChange says how the size of a price level has changed since the client's last update.
type levelChange struct {
	priceLevel
	shares int64 // the new size minus the old one
	// The field repeated is the part of shares that a client which resumes may already have.
	repeated int64
}

// touch records that the current command has added shares to a price level, or taken some away.
func (p *Product) touch(side byte, price uint32, shares int64) {
	l := priceLevel{side, price}
	if n := len(p.touched); n > 0 && p.touched[n-1].priceLevel == l {
		p.touched[n-1].shares += shares
		return
	}
	p.touched = append(p.touched, levelChange{priceLevel: l, shares: shares})
}

// distinct sorts the changes in place, bids first and then by rising price, and sums up those of
// each level.
func distinct(changes []levelChange) []levelChange {
	slices.SortFunc(changes, func(a, b levelChange) int {
		return cmp.Or(cmp.Compare(a.side, b.side), cmp.Compare(a.price, b.price))
	})
	sums := changes[:0]
	for _, c := range changes {
		if n := len(sums); n > 0 && sums[n-1].priceLevel == c.priceLevel {
			sums[n-1].shares += c.shares
			sums[n-1].repeated += c.repeated
		} else {
			sums = append(sums, c)
		}
	}
	return sums
}

// markRepeated notes that the client may already have these changes.
func markRepeated(changes []levelChange) {
	for i := range changes {
		changes[i].repeated = changes[i].shares
	}
}

// update is the content of one l2update message. The field touched lists the changed levels, and
// the field book has their new sizes. The field before is the sequence number of the previous
// update, or the one at which a client resumes.
type update struct {
	time             int64
	sequence, before uint64
	touched          []levelChange
	book             priceBook
}

// priceBook is a book of price levels: either the current book, or an earlier state (see past.go).
type priceBook interface {
	Shares(side byte, price uint32) uint64
	AppendBids(dst []depth.Level, n int) []depth.Level
	AppendAsks(dst []depth.Level, n int) []depth.Level
}

// appendUpdate appends the frame of an l2update message.
func (m *Market) appendUpdate(dst []byte, p *Product, u *update) []byte {
	o := m.openEvent(dst, "l2update", p, u.time, u.sequence)
	o.number("prev_sequence", u.before)
	o.number("checksum", uint64(p.checksumOf(u.book)))
	changes := append(o.key("changes"), '[')
	for _, c := range u.touched {
		changes = p.appendChange(changes, c, u.book.Shares(c.side, c.price))
	}
	o.end(append(changes, ']'))
	return o.closeMessage()
}

// appendChange adds a level with its new size to an open JSON array. A client must have each level
// that an update removes. So a level that came and went between two updates is left out. If it is
// in doubt whether the client has a level that is gone, the level comes once more before its
// removal.
func (p *Product) appendChange(dst []byte, c levelChange, size uint64) []byte {
	if size == 0 {
		old, oldIfRepeated := -c.shares, c.repeated-c.shares
		if old == 0 && oldIfRepeated == 0 {
			return dst
		}
		if old == 0 || oldIfRepeated == 0 {
			dst = p.appendChange(dst, c, uint64(old+oldIfRepeated))
		}
	}
	if dst[len(dst)-1] != '[' {
		dst = append(dst, ',')
	}
	dst = append(append(dst, `["`...), sideName(c.side)...)
	dst = appendPriceAndSize(append(dst, `",`...), c.price, p.format, size)
	return append(dst, ']')
}

// Snapshot returns the frame of a snapshot message, with all price levels of the product. The bytes
// are shared, and the caller must not change them.
func (m *Market) Snapshot(p *Product) []byte {
	if p.snapshot != nil && p.snapshotOf == p.level2 {
		return p.snapshot
	}
	bids, asks := p.book.Depth()
	o := openMessage(make([]byte, 0, len(p.snapshot)+1024), "snapshot")
	o.text("product_id", p.ID)
	o.number("sequence", p.level2)
	o.number("checksum", uint64(p.Checksum()))
	o.end(appendArray(o.key("bids"), p.book.AppendBids(nil, bids), p.appendPair))
	o.end(appendArray(o.key("asks"), p.book.AppendAsks(nil, asks), p.appendPair))
	p.snapshot, p.snapshotOf = o.closeMessage(), p.level2
	return p.snapshot
}

func (p *Product) appendPair(dst []byte, l depth.Level) []byte {
	return append(appendPriceAndSize(append(dst, '['), l.Price, p.format, l.Shares), ']')
}

// Checksum returns the CRC-32 (IEEE) of the ten best asks and then the ten best bids, each side
// starting with its best price. Each level contributes its price and size as they appear in
// messages, without the decimal point and without leading zeros.
func (p *Product) Checksum() uint32 { return p.checksumOf(p.book) }

func (p *Product) checksumOf(book priceBook) uint32 {
	var room [checksumLevels]depth.Level
	var text [2 * checksumLevels * 32]byte
	b := text[:0]
	for _, l := range book.AppendAsks(room[:0], checksumLevels) {
		b = p.appendBare(b, l)
	}
	for _, l := range book.AppendBids(room[:0], checksumLevels) {
		b = p.appendBare(b, l)
	}
	return crc32.ChecksumIEEE(b)
}

func (p *Product) appendBare(dst []byte, l depth.Level) []byte {
	dst = keepDigits(p.format.appendPrice(dst, l.Price), len(dst))
	return keepDigits(p.format.appendSize(dst, l.Shares), len(dst))
}

// keepDigits removes the decimal point and the leading zeros from the number in dst[start:].
func keepDigits(dst []byte, start int) []byte {
	n := start
	for _, c := range dst[start:] {
		if c == '.' || c == '0' && n == start {
			continue
		}
		dst[n] = c
		n++
	}
	return dst[:n]
}

func sideName(side byte) string {
	if side == 'B' {
		return "buy"
	}
	return "sell"
}
