package fix

import (
	"bytes"
	"strconv"

	"exchange/book"
)

// The text of a Reject's or BusinessMessageReject's command and event is not its Text (58), which
// follows from the reason, but fields as they will be sent, each tag=value SOH: 45 where the
// message refused consumed no number, 371 and 372 where they do not fit the command, routing fields
// returned, 58 where it says more than the reason does. They are the extras. A field that no longer
// fits is left out.

// extra is the value of a tag among the extras, nil if it is not there.
func extra(extras []byte, tag int) []byte {
	for len(extras) > 0 {
		t, value, rest := cutExtra(extras)
		if t == tag {
			return value
		}
		extras = rest
	}
	return nil
}

func cutExtra(extras []byte) (tag int, value, rest []byte) {
	end := bytes.IndexByte(extras, soh)
	equals := bytes.IndexByte(extras, '=')
	if end < 0 || equals < 0 || equals > end {
		return 0, nil, nil
	}
	n, _ := parseUint(extras[:equals])
	return int(n), extras[equals+1 : end], extras[end+1:]
}

// appendExtras writes the extras with a tag in from..to, in ascending order, as they lie.
func appendExtras(e *encoder, extras []byte, from, to int) {
	for len(extras) > 0 {
		tag, value, rest := cutExtra(extras)
		if tag >= from && tag <= to && value != nil {
			e.bytes(tag, value)
		}
		extras = rest
	}
}

// appendExtraOf appends one of the extras, if it is there, behind a field that has no SOH yet.
func appendExtraOf(b, extras []byte, tag int) []byte {
	if value := extra(extras, tag); value != nil {
		return append(append(appendUint(append(b, soh), uint64(tag)), '='), value...)
	}
	return b
}

// reject submits a Reject. The number is consumed if it is the expected one.
func (a *Acceptor) reject(in *inbound, f fault) {
	c := a.refuse(in, book.MsgReject)
	c.Reason = book.Reason(f.reason)
	extras := takeText(c)
	if f.tag > 0xffff || f.tag <= 0 && f.reason == rejectInvalidTag {
		extras = appendExtra(extras, tagRefTagID, strconv.AppendInt(nil, int64(f.tag), 10))
	} else {
		setRejectedTag(c, uint16(f.tag))
	}
	setText(c, extras)
}

// rejectAndLogout is for what a session cannot go on with.
func (a *Acceptor) rejectAndLogout(now int64, in *inbound, reason uint8) {
	a.reject(in, faultOf(reason, 0))
	a.logout(now, "")
	a.reason = sessionRejectText(reason)
}

// rejectText is reject with a Text of its own.
func (a *Acceptor) rejectText(in *inbound, f fault, text string) {
	a.reject(in, f)
	c := &a.cmds[len(a.cmds)-1]
	setText(c, appendExtra(takeText(c), tagText, []byte(text)))
}

// refuseText submits a BusinessMessageReject with a Text of its own.
func (a *Acceptor) refuseText(in *inbound, reason uint8, text string) {
	a.refuseRequest(in, reason, text, nil)
}

// refuseRequest submits a BusinessMessageReject, with the Text and the request's id unless they are
// empty. The SubIDs get the room that is left.
func (a *Acceptor) refuseRequest(in *inbound, reason uint8, text string, id []byte) {
	c := a.refuse(in, codeBusinessReject)
	c.Reason = book.Reason(reason)
	if text != "" {
		setText(c, appendExtra(takeText(c), tagText, []byte(text)))
	}
	referTo(c, id)
	extras := appendRoute(takeText(c), tagTargetSubID, in.m.get(tagSenderSubID))
	setText(c, appendRoute(extras, tagSenderSubID, in.m.get(tagTargetSubID)))
}

// RefuseMassStatus changes an acceptor's command for a mass status, or for the status of one order,
// into a BusinessMessageReject with the text. A report without an order would say that there is
// none.
func RefuseMassStatus(c *book.Command, text string) {
	msgType, id := "AF", c.ClientID
	if c.Code == book.StatusOfOrder {
		msgType, id = "H", c.OrigID
	}
	*c = book.Command{Kind: book.SessionMessage, Protocol: book.FIX, Session: c.Session, Epoch: c.Epoch, InSeq: c.InSeq,
		Code: codeBusinessReject, Reason: businessOther}
	setRejectedType(c, []byte(msgType))
	setText(c, appendExtra(nil, tagText, []byte(text)))
	referTo(c, trimNULs(id[:]))
}

// referTo gives a BusinessMessageReject the id of the request, if there is one and it fits.
func referTo(c *book.Command, id []byte) {
	if len(id) > 0 {
		setText(c, appendExtra(takeText(c), tagBusinessRejectRefID, id))
	}
}

// business is a BusinessRejectReason as far as the version knows it.
func (v *Version) business(reason uint8) uint8 {
	return uint8(v.reason(tagBusinessRejectReason, uint64(reason), businessOther))
}

// refuse submits a Reject or BusinessMessageReject with what it refers to and the routing fields
// returned.
func (a *Acceptor) refuse(in *inbound, code byte) *book.Command {
	consumed := uint64(0)
	if in.seq == a.expected {
		consumed = in.seq
		a.expected++
	}
	c := a.sessionMessage(code, consumed)
	var extras []byte
	if consumed == 0 {
		extras = appendExtra(extras, tagRefSeqNum, appendUint(nil, in.seq&^unconsumedBit))
	}
	if msgType := in.m.msgType(); !setRejectedType(c, msgType) {
		extras = appendExtra(extras, tagRefMsgType, msgType)
	}
	for _, route := range routes {
		// the little room is for what a hub needs
		forHub := route.to >= tagOnBehalfOfCompID && route.to != tagSenderLocationID && route.to != tagTargetLocationID
		if forHub {
			extras = appendRoute(extras, route.to, in.m.get(route.from))
		}
	}
	setText(c, extras)
	return c
}

// appendRoute is appendExtra for a routing field, which may be absent, or have any bytes.
func appendRoute(extras []byte, tag int, value []byte) []byte {
	if len(value) == 0 || bytes.IndexByte(value, 0) >= 0 {
		return extras
	}
	return appendExtra(extras, tag, value)
}

// appendExtra appends a field to the extras unless they would outgrow a command's text.
func appendExtra(extras []byte, tag int, value []byte) []byte {
	before := len(extras)
	extras = append(appendUint(extras, uint64(tag)), '=')
	extras = append(append(extras, value...), soh)
	if len(extras) > book.MaxText {
		return extras[:before]
	}
	return extras
}

// takeText removes a command's text and gives it.
func takeText(c *book.Command) []byte {
	text := append([]byte(nil), trimNULs(c.ClientID[:])...)
	if len(text) == book.ClientIDLen {
		text = append(text, trimNULs(c.OrigID[:])...)
	}
	c.ClientID, c.OrigID = book.ClientID{}, book.ClientID{}
	return text
}
