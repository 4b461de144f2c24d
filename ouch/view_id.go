package ouch

import (
	"cmp"
	"encoding/binary"

	"exchange/book"
)

// The book stores a client id with each order. For an OUCH order, the id begins with the UserRefNum
// and the channel. Its remaining bytes carry fields of the request, so that every report can repeat
// them and a Mass Cancel can filter by them. This file packs and unpacks these fields, and package
// book also uses Side, Display and GroupID. A zero byte means that there is no value, and in a
// Replace it keeps the order's old value.
//
//	offset  bytes  field
//	8       1      Side
//	9       14     ClOrdID
//	23      1      time in force
//	24      1      Display
//	25      1      Capacity
//	26      4      Firm
//	30      2      GroupID
//	32      1      CustomerType; in a Mass Cancel, 1 if the request has a GroupID
//	33      7      book.Options
const (
	carriedSide     = book.SideLetter
	carriedClOrdID  = carriedSide + 1
	carriedTIF      = carriedClOrdID + len(ClOrdID{})
	carriedDisplay  = book.DisplayLetter
	carriedCapacity = carriedDisplay + 1
	carriedFirm     = carriedCapacity + 1
	carriedGroup    = book.GroupAt
	carriedCustomer = carriedGroup + 2
)

// An Enter command does not refer to another order, so its OrigID carries the tags that the
// Accepted report repeats. These are their offsets. MinQty, MaxFloor and ExpireTime have 4 bytes
// each, and SharesLocated has 1. A zero value means that the tag is absent.
const (
	carriedMinQty = iota * 4
	carriedMaxFloor
	carriedExpireTime
	carriedLocated
)

// id returns the book's client id for the request's channel and UserRefNum.
func (r *Request) id() book.ClientID { return book.ChannelID(r.Tags.UserRefIdx(), r.UserRefNum) }

// origID returns the book's client id for the order that a Replace refers to. That order is in the
// same channel as the Replace.
func (r *Request) origID() book.ClientID {
	return book.ChannelID(r.Tags.UserRefIdx(), r.OrigUserRefNum)
}

// carryReplace returns the client id for a Replace, with the fields that a Replace can change. It
// turns zero bytes in ClOrdID into spaces, because a zero byte would keep the old ClOrdID's byte.
func carryReplace(r *Request) (id book.ClientID) {
	id = r.id()
	for i, c := range r.ClOrdID {
		id[carriedClOrdID+i] = cmp.Or(c, ' ')
	}
	id[carriedTIF], id[carriedDisplay] = r.TimeInForce, r.Display
	return id
}

// enterID returns the client id for an Enter, with the fields that the order's reports repeat. firm
// is the account's default firm, which applies if the request names none.
func enterID(r *Request, firm Firm) (id book.ClientID) {
	id = r.id()
	id[carriedSide] = r.Side
	copy(id[carriedClOrdID:], r.ClOrdID[:])
	id[carriedTIF], id[carriedDisplay], id[carriedCapacity] = r.TimeInForce, r.Display, r.Capacity
	if named := r.Tags.Text(TagFirm); !named.isBlank() {
		firm = named
	}
	if !firm.isBlank() {
		copy(id[carriedFirm:], firm[:])
	}
	binary.BigEndian.PutUint16(id[carriedGroup:], uint16(r.Tags.Number(TagGroupID)))
	id[carriedCustomer] = r.Tags.Letter(TagCustomerType)
	return id
}

// isBlank reports whether the firm has only spaces and zero bytes.
func (f Firm) isBlank() bool { return binary.LittleEndian.Uint32(f[:])&^0x20202020 == 0 }

// Attributed returns the firm that the feed shows for the order with this client id. It returns
// false unless the order is an OUCH order with Display A (attributable) and a firm.
func Attributed(id *book.ClientID) (Firm, bool) {
	if id.Number() == 0 || id[carriedDisplay] != DisplayAttributable || id[carriedFirm] == 0 {
		return Firm{}, false
	}
	return Firm(id[carriedFirm:]), true
}

// massCancelFilter returns the filter of a Mass Cancel in the form of a client id. An order matches
// only if its client id equals the filter in every byte that is not zero in the filter. A GroupID
// may contain zero bytes, so package book can also compare it as a whole.
func massCancelFilter(r *Request) (id book.ClientID) {
	if len(Trim(r.Firm[:])) > 0 {
		copy(id[carriedFirm:], r.Firm[:])
	}
	binary.BigEndian.PutUint16(id[carriedGroup:], uint16(r.Tags.Number(TagGroupID)))
	id[carriedSide] = r.Tags.Letter(TagSide)
	id[book.ChannelAt] = r.Tags.UserRefIdx()
	return id
}

// carryMassCancel returns the client id for a Mass Cancel, with the fields that its answer repeats.
func carryMassCancel(r *Request) (id book.ClientID) {
	id = carryFirm(r)
	id[carriedSide] = r.Tags.Letter(TagSide)
	if r.Tags.Has(TagGroupID) {
		binary.BigEndian.PutUint16(id[carriedGroup:], uint16(r.Tags.Number(TagGroupID)))
		id[carriedCustomer] = 1
	}
	return id
}

// carryFirm returns the client id for a Mass Cancel, Disable or Enable, with the Firm that the
// answer repeats.
func carryFirm(r *Request) (id book.ClientID) {
	id = r.id()
	copy(id[carriedFirm:], r.Firm[:])
	return id
}

func firmOf(id *book.ClientID) Firm       { return Firm(id[carriedFirm:]) }
func clOrdIDOf(id *book.ClientID) ClOrdID { return ClOrdID(id[carriedClOrdID:]) }

// addFilterTags adds the tags Side and GroupID to the answer to a Mass Cancel, if the request had
// them.
func (r *Report) addFilterTags(id *book.ClientID) {
	if id[carriedSide] != 0 {
		r.Tags.Set(TagSide, uint64(id[carriedSide]))
	}
	if id[carriedCustomer] != 0 {
		r.Tags.Set(TagGroupID, uint64(binary.BigEndian.Uint16(id[carriedGroup:])))
	}
}

// fillFromClientID fills in the report's fields that are stored in the order's client id.
func (r *Report) fillFromClientID(id *book.ClientID) {
	r.UserRefNum = id.Number()
	copy(r.ClOrdID[:], id[carriedClOrdID:])
	r.Side, r.TimeInForce, r.Display, r.Capacity = id[carriedSide], id[carriedTIF], id[carriedDisplay],
		id[carriedCapacity]
	if id[carriedFirm] != 0 {
		r.Tags.SetText(TagFirm, Firm(id[carriedFirm:]))
	}
}

// carryForAccepted returns the OrigID for an Enter, with the tags that the Accepted report repeats.
// expire is the order's lifetime in seconds.
func carryForAccepted(r *Request, expire uint32) (origID book.ClientID) {
	be := binary.BigEndian
	be.PutUint32(origID[carriedMinQty:], uint32(r.Tags.Number(TagMinQty)))
	be.PutUint32(origID[carriedMaxFloor:], uint32(r.Tags.Number(TagMaxFloor)))
	be.PutUint32(origID[carriedExpireTime:], expire)
	if r.Tags.Letter(TagSharesLocated) == 'Y' {
		origID[carriedLocated] = 'Y'
	}
	return origID
}

// addEnterTags adds the tags of the Enter request to an Accepted report. It reads them from the
// order's client id and from origID, which carryForAccepted packed.
func (r *Report) addEnterTags(id, origID *book.ClientID) {
	for _, back := range [...]struct {
		at  int
		tag Tag
	}{{carriedMinQty, TagMinQty}, {carriedMaxFloor, TagMaxFloor}, {carriedExpireTime, TagExpireTime}} {
		if v := binary.BigEndian.Uint32(origID[back.at:]); v != 0 {
			r.Tags.Set(back.tag, uint64(v))
		}
	}
	if origID[carriedLocated] != 0 {
		r.Tags.Set(TagSharesLocated, uint64(origID[carriedLocated]))
	}
	if group := binary.BigEndian.Uint16(id[carriedGroup:]); group != 0 {
		r.Tags.Set(TagGroupID, uint64(group))
	}
	if id[carriedCustomer] != 0 {
		r.Tags.Set(TagCustomerType, uint64(id[carriedCustomer]))
	}
}
