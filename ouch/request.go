package ouch

import (
	"encoding/binary"
	"fmt"
)

// RequestType is the first byte of a message from a client.
type RequestType byte

const (
	EnterOrder   RequestType = 'O'
	ReplaceOrder RequestType = 'U'
	CancelOrder  RequestType = 'X'
	ModifyOrder  RequestType = 'M'
	MassCancel   RequestType = 'C'
	DisableEntry RequestType = 'D'
	EnableEntry  RequestType = 'E'
	AccountQuery RequestType = 'Q'
)

// Request is a message from a client. One struct serves all message types. Every type may have
// Tags. The table shows which other fields each type uses.
//
//	EnterOrder    all fields except OrigUserRefNum and Firm
//	ReplaceOrder  OrigUserRefNum, UserRefNum, Quantity, Price, TimeInForce, Display, Sweep, ClOrdID
//	CancelOrder   UserRefNum, Quantity (0 cancels the whole order)
//	ModifyOrder   UserRefNum, Side, Quantity
//	MassCancel    UserRefNum, Firm, Symbol (blank means all)
//	DisableEntry  UserRefNum, Firm
//	EnableEntry   UserRefNum, Firm
//	AccountQuery  no fields
//
// In a Replace, Cancel or Modify, Quantity is the order's new total, which includes the shares that
// have already been executed.
type Request struct {
	Type           RequestType
	Side           byte
	TimeInForce    byte
	Display        byte
	Capacity       byte
	Sweep          byte // intermarket sweep eligibility, Y or N
	Cross          byte
	UserRefNum     uint32
	OrigUserRefNum uint32
	Quantity       uint32 // in shares
	Price          uint64 // in units of 1/10,000 by default
	Symbol         Symbol
	ClOrdID        ClOrdID
	Firm           Firm
	Tags           Tags
}

// The length of each request in bytes, without its appendage.
const (
	enterLen   = 45
	replaceLen = 38
	cancelLen  = 9
	modifyLen  = 10
	massLen    = 17
	switchLen  = 9
	queryLen   = 1
)

func (t RequestType) fixedLen() int {
	switch t {
	case EnterOrder:
		return enterLen
	case ReplaceOrder:
		return replaceLen
	case CancelOrder:
		return cancelLen
	case ModifyOrder:
		return modifyLen
	case MassCancel:
		return massLen
	case DisableEntry, EnableEntry:
		return switchLen
	case AccountQuery:
		return queryLen
	}
	return 0
}

// Numbered reports whether a request of this type has a UserRefNum of its own. The exchange
// executes such a request only once, however often the client sends it.
func (t RequestType) Numbered() bool {
	return t != CancelOrder && t != ModifyOrder && t != AccountQuery
}

// AppendTo appends the encoded request to dst. Cancel, Modify and AccountQuery get an appendage
// only if they have tags. AppendTo panics on an unknown type.
func (r *Request) AppendTo(dst []byte) []byte {
	be := binary.BigEndian
	dst = append(dst, byte(r.Type))
	switch r.Type {
	case EnterOrder:
		dst = be.AppendUint32(dst, r.UserRefNum)
		dst = append(dst, r.Side)
		dst = be.AppendUint32(dst, r.Quantity)
		dst = append(dst, r.Symbol[:]...)
		dst = be.AppendUint64(dst, r.Price)
		dst = append(dst, r.TimeInForce, r.Display, r.Capacity, r.Sweep, r.Cross)
		dst = append(dst, r.ClOrdID[:]...)
		return r.Tags.append(dst)
	case ReplaceOrder:
		dst = be.AppendUint32(dst, r.OrigUserRefNum)
		dst = be.AppendUint32(dst, r.UserRefNum)
		dst = be.AppendUint32(dst, r.Quantity)
		dst = be.AppendUint64(dst, r.Price)
		dst = append(dst, r.TimeInForce, r.Display, r.Sweep)
		dst = append(dst, r.ClOrdID[:]...)
		return r.Tags.append(dst)
	case CancelOrder:
		dst = be.AppendUint32(be.AppendUint32(dst, r.UserRefNum), r.Quantity)
	case ModifyOrder:
		dst = append(be.AppendUint32(dst, r.UserRefNum), r.Side)
		dst = be.AppendUint32(dst, r.Quantity)
	case MassCancel:
		dst = append(be.AppendUint32(dst, r.UserRefNum), r.Firm[:]...)
		return r.Tags.append(append(dst, r.Symbol[:]...))
	case DisableEntry, EnableEntry:
		return r.Tags.append(append(be.AppendUint32(dst, r.UserRefNum), r.Firm[:]...))
	case AccountQuery:
	default:
		panic(fmt.Sprintf("ouch: request of type %q", byte(r.Type)))
	}
	if r.Tags.Empty() {
		return dst
	}
	return r.Tags.append(dst)
}

// Parse decodes one complete request into r. It checks the type and the lengths, but not the values
// of the fields. Every error wraps ErrMessage.
func (r *Request) Parse(b []byte) error {
	if len(b) == 0 {
		return fmt.Errorf("%w: it is empty", ErrMessage)
	}
	r.Type = RequestType(b[0])
	n := r.Type.fixedLen()
	if n == 0 {
		return fmt.Errorf("%w: type %q does not come from a client", ErrMessage, b[0])
	}
	if len(b) < n {
		return fmt.Errorf("%w: type %q of %d bytes, at least %d are needed", ErrMessage, b[0], len(b), n)
	}
	f := fields{b[1:]}
	switch r.Type {
	case EnterOrder:
		e, be := (*[45]byte)(b), binary.BigEndian // Fixed offsets are faster, and most requests are orders.
		r.UserRefNum, r.Side, r.Quantity = be.Uint32(e[1:]), e[5], be.Uint32(e[6:])
		r.Symbol, r.Price = Symbol(e[10:]), be.Uint64(e[18:])
		r.TimeInForce, r.Display, r.Capacity, r.Sweep, r.Cross = e[26], e[27], e[28], e[29], e[30]
		r.ClOrdID, f.b = ClOrdID(e[31:]), b[len(e):]
	case ReplaceOrder:
		r.OrigUserRefNum, r.UserRefNum, r.Quantity, r.Price = f.u32(), f.u32(), f.u32(), f.u64()
		r.TimeInForce, r.Display, r.Sweep = f.letter(), f.letter(), f.letter()
		f.text(r.ClOrdID[:])
	case CancelOrder:
		r.UserRefNum, r.Quantity = f.u32(), f.u32()
	case ModifyOrder:
		r.UserRefNum, r.Side, r.Quantity = f.u32(), f.letter(), f.u32()
	case MassCancel:
		r.UserRefNum = f.u32()
		f.text(r.Firm[:])
		f.text(r.Symbol[:])
	case DisableEntry, EnableEntry:
		r.UserRefNum = f.u32()
		f.text(r.Firm[:])
	}
	return r.Tags.parse(f.b)
}
