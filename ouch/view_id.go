package ouch

import (
	"cmp"
	"encoding/binary"

	"exchange/book"
)

// An order's client id carries some of its fields after its number, so that every report can repeat
// them and a mass cancel can select by them. This file alone knows where they lie. A zero is no
// value; in a Replace it keeps the order's value.
//
//	8  side's letter   9 ClOrdID (14)   23 time in force   24 display   25 capacity   26 Firm (4)
//	30 GroupID (2)   32 customer type; of a mass cancel 1 if it has a GroupID   33 book.Options (7)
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

// An Enter's OrigID carries MinQty, MaxFloor and ExpireTime for its Accepted, in 4 bytes each, and
// the letter of SharesLocated. Zero: none.
const (
	carriedMinQty = iota * 4
	carriedMaxFloor
	carriedExpireTime
	carriedLocated
)

// id is a request's number as the book has it.
func (r *Request) id() book.ClientID { return book.ChannelID(r.Tags.UserRefIdx(), r.UserRefNum) }

// origID is that of the order which a Replace means: of the same channel.
func (r *Request) origID() book.ClientID {
	return book.ChannelID(r.Tags.UserRefIdx(), r.OrigUserRefNum)
}

// carryReplace packs what a Replace can change. ClOrdID has no zeros, or it would inherit bytes.
func carryReplace(r *Request) (id book.ClientID) {
	id = r.id()
	for i, c := range r.ClOrdID {
		id[carriedClOrdID+i] = cmp.Or(c, ' ')
	}
	id[carriedTIF], id[carriedDisplay] = r.TimeInForce, r.Display
	return id
}

// carry packs what an Enter wants to have back. firm is that of the account.
func carry(r *Request, firm Firm) (id book.ClientID) {
	id = r.id()
	id[carriedSide] = r.Side
	copy(id[carriedClOrdID:], r.ClOrdID[:])
	id[carriedTIF], id[carriedDisplay], id[carriedCapacity] = r.TimeInForce, r.Display, r.Capacity
	if named := r.Tags.Text(TagFirm); len(Trim(named[:])) > 0 {
		firm = named
	}
	if len(Trim(firm[:])) > 0 {
		copy(id[carriedFirm:], firm[:])
	}
	binary.BigEndian.PutUint16(id[carriedGroup:], uint16(r.Tags.Number(TagGroupID)))
	id[carriedCustomer] = r.Tags.Letter(TagCustomerType)
	return id
}

// Attributed gives the firm that is to be shown with the order of the id on the feed: its client
// asked for that, and named one; false: none.
func Attributed(id *book.ClientID) (Firm, bool) {
	if id.Number() == 0 || id[carriedDisplay] != DisplayAttributable || id[carriedFirm] == 0 {
		return Firm{}, false
	}
	return Firm(id[carriedFirm:]), true
}

// pattern is what orders must carry to be meant by a mass cancel.
func pattern(r *Request) (id book.ClientID) {
	if len(Trim(r.Firm[:])) > 0 {
		copy(id[carriedFirm:], r.Firm[:])
	}
	binary.BigEndian.PutUint16(id[carriedGroup:], uint16(r.Tags.Number(TagGroupID)))
	id[carriedSide] = r.Tags.Letter(TagSide)
	id[book.ChannelAt] = r.Tags.UserRefIdx()
	return id
}

// carryMassCancel packs what the answer to a mass cancel repeats.
func carryMassCancel(r *Request) (id book.ClientID) {
	id = carryFirm(r)
	id[carriedSide] = r.Tags.Letter(TagSide)
	if r.Tags.Has(TagGroupID) {
		binary.BigEndian.PutUint16(id[carriedGroup:], uint16(r.Tags.Number(TagGroupID)))
		id[carriedCustomer] = 1
	}
	return id
}

// carryFirm packs the Firm that the answer to a request about the account repeats.
func carryFirm(r *Request) (id book.ClientID) {
	id = r.id()
	copy(id[carriedFirm:], r.Firm[:])
	return id
}

func firmOf(id *book.ClientID) Firm       { return Firm(id[carriedFirm:]) }
func clOrdIDOf(id *book.ClientID) ClOrdID { return ClOrdID(id[carriedClOrdID:]) }

// criteria fills the tags of the answer to a mass cancel.
func (r *Report) criteria(id *book.ClientID) {
	if id[carriedSide] != 0 {
		r.Tags.Set(TagSide, uint64(id[carriedSide]))
	}
	if id[carriedCustomer] != 0 {
		r.Tags.Set(TagGroupID, uint64(binary.BigEndian.Uint16(id[carriedGroup:])))
	}
}

// carried fills a report's fields from an order's id.
func (r *Report) carried(id *book.ClientID) {
	r.UserRefNum = id.Number()
	copy(r.ClOrdID[:], id[carriedClOrdID:])
	r.Side, r.TimeInForce, r.Display, r.Capacity = id[carriedSide], id[carriedTIF], id[carriedDisplay],
		id[carriedCapacity]
	if id[carriedFirm] != 0 {
		r.Tags.SetText(TagFirm, Firm(id[carriedFirm:]))
	}
}

// carryForAccepted packs the tags that only an Accepted repeats. expire is the order's lifetime.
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

// entered adds the tags that only an Accepted has.
func (r *Report) entered(id, origID *book.ClientID) {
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
