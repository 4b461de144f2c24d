package tape

import (
	"fmt"

	"exchange/marketdata/depth"
)

// AppendLine appends what a message did as one line, with its end:
//
//	12:00:00.000000005 #17 ABC add buy 100@99.50 order 5
//	12:00:00.000000005 #18 ABC trade 40@99.50 sell hits order 5, 60 left, match 3
//
// A change that says nothing (of a type that is passed over) appends nothing.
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
		if c.Book != nil && c.Book.Removed() {
			return removed
		}
		return stateName(c.Code)
	case 'A', 'F':
		return fmt.Sprintf("add %s %s order %d", side, terms, c.Ref)
	case 'E', 'C':
		taker := "buy"
		if c.Side == 'B' {
			taker = "sell"
		}
		return fmt.Sprintf("trade %s %s hits order %d, %s left, match %d", terms, taker, c.Ref, u.quantity(c.Left), c.Match)
	case 'P':
		return fmt.Sprintf("trade of a hidden order %s, match %d", terms, c.Match)
	case 'Q':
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

const removed = "removed"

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
