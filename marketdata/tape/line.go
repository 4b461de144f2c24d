package tape

import (
	"fmt"

	"exchange/book"
	"exchange/marketdata/depth"
)

// AppendLine appends one line of text that describes a message's change, including the newline.
// number is the message's feed number. For example:
//
//	12:00:00.000000005 #17 ABC add buy 100@99.50 order 5
//	12:00:00.000000005 #18 ABC trade 40@99.50 sell hits order 5, 60 left, match 3
//
// It appends nothing if c.Type is 0, which means that the message had an unknown type.
func AppendLine(dst []byte, number uint64, c *depth.Change) []byte {
	if c.Type == 0 {
		return dst
	}
	dst = fmt.Appendf(AppendTime(dst, c.Timestamp, 9), " #%d", number)
	if c.Book != nil {
		dst = append(dst, " "+c.Book.Symbol...)
	}
	return append(dst, " "+describe(c)+"\n"...)
}

func describe(c *depth.Change) string {
	var u units
	if c.Book != nil {
		u = units(c.Book.Decimals)
	}
	side, terms := sideName(c.Side), u.quantityAt(c.Shares, c.Price)
	switch c.Type {
	case 'S':
		return eventName(c.Code)
	case 'R':
		return "listed, lot " + u.quantity(uint64(c.Book.RoundLot))
	case 'H':
		if c.Book != nil {
			return phaseName(c.Book)
		}
		return stateName(c.Code)
	case 'I':
		return u.indication(c.Book)
	case 'J':
		return u.corridor(c.Book)
	case 'A', 'F':
		return fmt.Sprintf("add %s %s order %d", side, terms, c.Ref)
	case 'E', 'C':
		if c.Unprinted {
			return fmt.Sprintf("auction fill %s %s order %d, %s left, match %d", side, terms, c.Ref, u.quantity(c.Left), c.Match)
		}
		taker := "buy"
		if c.Side == 'B' {
			taker = "sell"
		}
		return fmt.Sprintf("trade %s %s hits order %d, %s left, match %d", terms, taker, c.Ref, u.quantity(c.Left), c.Match)
	case 'P':
		return fmt.Sprintf("trade of a hidden order %s, match %d", terms, c.Match)
	case 'Q':
		if c.Unprinted {
			return "cross without a trade"
		}
		return fmt.Sprintf("cross %s, match %d", terms, c.Match)
	case 'X':
		return fmt.Sprintf("reduce by %s order %d, %s left", u.quantity(c.Shares), c.Ref, u.quantity(c.Left))
	case 'D':
		return fmt.Sprintf("delete %s %s order %d", side, terms, c.Ref)
	case 'U':
		old := u.quantityAt(c.OldShares, c.OrderPrice)
		return fmt.Sprintf("replace %s %s by %s order %d, was %d", side, old, terms, c.Ref, c.OldRef)
	case 'B':
		return fmt.Sprintf("trade broken, match %d", c.Match)
	}
	return "message " + string([]byte{c.Type})
}

func sideName(letter byte) string {
	switch letter {
	case 'B':
		return "buy"
	case 'S':
		return "sell"
	}
	return "?"
}

func eventName(code byte) string {
	switch code {
	case 'O':
		return "start of messages"
	case 'S':
		return "start of system hours"
	case 'Q':
		return "start of market hours"
	case 'M':
		return "end of market hours"
	case 'E':
		return "end of system hours"
	case 'C':
		return "end of messages"
	}
	return "event " + string(rune(code))
}

func phaseName(b *depth.Book) string {
	if b.Removed() {
		return "removed"
	}
	if phase, halted := b.Phase(); !halted && phase != book.PhaseContinuous {
		return phase.String()
	}
	return stateName(b.State)
}

// indication formats the indicative price of the book's call phase, with its volume and imbalance.
func (u units) indication(b *depth.Book) string {
	in, _ := b.Indication()
	switch {
	case in.Paired == 0:
		return "no indicative price"
	case in.Imbalance == 0:
		return "indicative " + u.quantityAt(in.Paired, in.Price)
	}
	return fmt.Sprintf("indicative %s, %s imbalance %s", u.quantityAt(in.Paired, in.Price), sideName(in.Side),
		u.quantity(in.Imbalance))
}

func (u units) corridor(b *depth.Book) string {
	c, _ := b.Corridor()
	price := func(p uint32) string { return u.price(p, u.places(p)) }
	return fmt.Sprintf("price band %s to %s around %s, extension %d", price(c.Low), price(c.High), price(c.Reference),
		c.Extensions)
}

func stateName(code byte) string {
	switch code {
	case 0:
		return "state unknown"
	case 'H':
		return "halted"
	case 'P':
		return "paused"
	case 'Q':
		return "quotation only"
	case 'T':
		return "trading"
	}
	return "state " + string(rune(code))
}
