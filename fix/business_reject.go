package fix

import (
	"slices"
	"strings"

	"exchange/book"
)

// An application keeps its requests by id, and never sees their sequence numbers. So every
// BusinessMessageReject names its request in BusinessRejectRefID (379). The id, the Text and the
// routing fields share the command's book.MaxText bytes (refuse.go). If they do not all fit, the
// Text is abbreviated, and then routing fields are left out.

// idTags has the fields that can identify a request. The first that a request has is its id.
var idTags = [...]int{tagClOrdID, tagMassStatusReqID, tagTradeRequestID, tagMDReqID, tagSecurityReqID,
	tagSecurityStatusReqID, tagTradSesReqID, tagMarketReqID, tagQuoteID, tagQuoteReqID, tagAllocID,
	tagTradeReportID,
	// The exchange supports no message with these ids: those of users, positions, collateral,
	// networks, settlement, confirmations, quotes, indications, bids and registrations.
	923, 710, 909, 902, 894, 933, 791, 859, 664, 693, 649, 644, 23, 391, 513}

// requestID returns the id by which the client knows its request, or nil if the request has none.
func (m *Message) requestID() []byte {
	switch string(m.msgType()) {
	case "E", "K", "L", "M": // a list, whose orders each have a ClOrdID
		return m.get(tagListID)
	case "s", "t", "u": // a cross, whose sides each have a ClOrdID
		return m.get(tagCrossID)
	case "H":
		if !m.has(tagClOrdID) {
			return m.get(tagOrderID)
		}
	}
	for _, tag := range idTags {
		if m.has(tag) {
			return m.get(tag)
		}
	}
	return nil
}

// refuseRequest submits a BusinessMessageReject with the given Text (58), or with the reason's
// standard text if that is empty. The reject returns the request's SubIDs, swapped.
func (a *Acceptor) refuseRequest(in *inbound, reason uint8, text string) {
	c := a.refuse(in, codeBusinessReject)
	c.Reason = book.Reason(reason)
	others := appendRoute(takeText(c), tagTargetSubID, in.m.get(tagSenderSubID))
	others = appendRoute(others, tagSenderSubID, in.m.get(tagTargetSubID))
	setText(c, businessExtras(in.m.requestID(), text, others))
}

// RefuseMassStatus turns an acceptor's command for a mass status into a BusinessMessageReject with
// the text. An ExecutionReport cannot be used to refuse the request, because the client would
// conclude that it has no order.
func RefuseMassStatus(c *book.Command, text string) {
	extras := businessExtras(trimNULs(c.ClientID[:]), text, nil)
	*c = book.Command{Kind: book.SessionMessage, Protocol: book.FIX, Session: c.Session, Epoch: c.Epoch, InSeq: c.InSeq,
		Code: codeBusinessReject, Reason: businessOther}
	setRejectedType(c, []byte("AF"))
	setText(c, extras)
}

// businessExtras returns the extras of a BusinessMessageReject: the request's id, the text, and as
// many of the other extras as fit.
func businessExtras(id []byte, text string, others []byte) []byte {
	extras := appendRoute(nil, tagBusinessRejectRefID, id)
	tag := tagText
	if len(extras)+len("58=|")+len(text)+len(others) > book.MaxText {
		tag, text = abbreviate(text)
	}
	extras = appendRoute(extras, tag, []byte(text))
	for len(others) > 0 {
		tag, value, rest := cutExtra(others)
		extras = appendExtra(extras, tag, value)
		others = rest
	}
	return extras
}

// tagAbbreviation marks an abbreviated Text among the extras. No FIX field has this tag, and it is
// never sent. The value is a key of textForms, followed by the variable part of the text.
const tagAbbreviation = 0

// textForm is a Text without its variable part.
type textForm struct {
	key           byte
	before, after string
}

// textForms has the texts that can be abbreviated. Journals store the keys, and a resend must have
// the original's text. So never change a row: add one.
var textForms = []textForm{
	{'r', "Message rate exceeded: at most ", " a second"},
	{'b', "first sent before the sequence numbers were reset: not carried out", ""},
	{'d', "a drop-copy session may not enter orders", ""},
	{'f', "unsupported order characteristic: field ", ""},
	{'u', "not supported until all replicas are upgraded", ""},
	{'m', "Mass status exceeded: 50,000 orders at once, then 10,000 a second", ""},
	{'i', "unknown instrument", ""},
	{'s', "too many subscriptions", ""},
	{'n', "no subscription has this id", ""},
	{'e', "SecurityStatusReqID is in use", ""},
	{'t', "TradSesReqID is in use", ""},
	{'q', tooManyEntries, ""},
	{'l', badEntryID, ""},
}

// abbreviate returns the shortest extra that stands for the text.
func abbreviate(text string) (tag int, value string) {
	for _, form := range textForms {
		rest, begins := strings.CutPrefix(text, form.before)
		variable, ends := strings.CutSuffix(rest, form.after)
		if begins && ends {
			return tagAbbreviation, string(form.key) + variable
		}
	}
	return tagText, text
}

// businessText returns the Text (58) of a BusinessMessageReject.
func businessText(reason uint8, extras []byte) string {
	if text := extra(extras, tagText); text != nil {
		return string(text)
	}
	short := extra(extras, tagAbbreviation)
	k := slices.IndexFunc(textForms, func(form textForm) bool { return len(short) > 0 && form.key == short[0] })
	if k < 0 {
		return businessRejectText(reason)
	}
	return textForms[k].before + string(short[1:]) + textForms[k].after
}

func businessRejectBody(e *encoder, ev *book.Event, extras []byte) {
	e.extraOr(extras, tagRefSeqNum, ev.InSeq)
	e.text(tagText, businessText(uint8(ev.Reason), extras))
	e.refMsgType(ev, extras)
	appendExtras(e, extras, tagBusinessRejectRefID, tagBusinessRejectRefID)
	e.uint(tagBusinessRejectReason, uint64(ev.Reason))
}
