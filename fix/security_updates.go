package fix

import (
	"slices"

	"exchange/book"
)

// A SecurityListRequest (x) or SecurityDefinitionRequest (c) with SubscriptionRequestType (263) 1
// gets updates: further answers with the request's id. They name the instruments that were listed
// or changed since the last answer, or those that were removed.

// maxListSubscriptions bounds such requests of one connection.
const maxListSubscriptions = 8

// ofRemoved is the Reason of an update's event if its instruments were removed.
const ofRemoved = 100

// listSubscription is a request for instruments.
type listSubscription struct {
	id     book.ClientID
	code   byte   // MsgType of the answers
	symbol string // empty: all instruments
	// known are the numbers that the client was told, ascending, as of revision.
	known    []uint16
	revision uint64
}

// requestedList reads which instruments a request is for. It gives nil if it has answered the
// request itself: that ends a subscription, or cannot begin one.
func (a *Acceptor) requestedList(in *inbound, code byte, symbol []byte) *listSubscription {
	s := &listSubscription{code: code, symbol: string(symbol), revision: a.listingRevision()}
	copy(s.id[:], in.m.get(tagSecurityReqID))
	same := func(other *listSubscription) bool { return other.id == s.id && other.code == code }
	switch lists := &a.market.lists; {
	case in.m.is(tagSubscriptionRequestType, '2'):
		*lists = slices.DeleteFunc(*lists, same)
		a.consume(in, 0)
		return nil
	case !in.m.is(tagSubscriptionRequestType, '1'):
	case len(*lists) == maxListSubscriptions && !slices.ContainsFunc(*lists, same):
		a.refuseText(in, businessOther, "too many subscriptions")
		return nil
	default:
		*lists = append(slices.DeleteFunc(*lists, same), s)
	}
	s.known = a.listedNumbers(s.symbol)
	return s
}

// listedNumbers gives the present numbers of all listed instruments, or of the one with a symbol.
func (a *Acceptor) listedNumbers(symbol string) (numbers []uint16) {
	name := []byte(symbol)
	if symbol != "" {
		if in, listed := a.listed(name); listed {
			numbers = append(numbers, in.Number)
		}
		return numbers
	}
	for n := uint16(1); n != 0; n++ {
		in, known := a.dir.InstrumentByNumber(n)
		if !known {
			break
		}
		name = append(name[:0], in.Symbol...)
		if now, _ := a.listed(name); now.Number == n || a.listings == nil {
			numbers = append(numbers, n)
		}
	}
	return numbers
}

// followLists sends an update, if there is one and no other long answer is under way. Removals come
// first.
func (a *Acceptor) followLists() {
	for _, s := range a.market.lists {
		revision := a.listingRevision()
		if a.asking != 0 || s.revision == revision {
			continue
		}
		now := a.listedNumbers(s.symbol)
		removed := slices.DeleteFunc(without(s.known, now), func(n uint16) bool { return !a.present(n).Removed })
		if len(removed) > 0 {
			s.known = without(s.known, removed)
			a.answerList(nil, s, removed, ofRemoved)
			continue
		}
		if added := without(now, s.known); len(added) > 0 && s.code == codeSecurityList {
			a.answerList(nil, s, added, resultValid)
		} else if len(added) > 0 {
			a.answerList(nil, s, added, definitionInList)
		}
		s.known, s.revision = now, revision
	}
}

// without gives the numbers that are not among others, which are ascending.
func without(numbers, others []uint16) []uint16 {
	return slices.DeleteFunc(slices.Clone(numbers), func(n uint16) bool {
		_, found := slices.BinarySearch(others, n)
		return found
	})
}

// listAnswer is an answer of several messages. It is submitted in pieces of symbolsAtOnce messages,
// each when the one before has been sent. Input waits meanwhile, so a client's requests cannot pile
// up commands.
type listAnswer struct {
	id     book.ClientID
	code   byte
	reason book.Reason
	total  uint16
	left   []uint16 // not submitted yet
	under  int      // messages that are submitted and not sent yet
	// request is the InSeq of its first message, and begun tells that this one was sent.
	request uint64
	begun   bool
}

// unasked stands in Acceptor.asking while an update is sent.
const unasked = 1<<64 - 1

// answerList begins an answer that names instruments. in is the request; nil: it is an update.
func (a *Acceptor) answerList(in *inbound, s *listSubscription, numbers []uint16, reason book.Reason) {
	a.answer = listAnswer{id: s.id, code: s.code, reason: reason, total: uint16(len(numbers)), left: numbers}
	a.asking = unasked
	if in != nil {
		a.asking, a.answer.request = in.seq, in.seq
		a.answer.next(a.consume(in, s.code))
		if len(a.answer.left) == 0 {
			a.answer, a.asking = listAnswer{}, 0
			return
		}
	}
	a.submitPiece()
}

func (a *Acceptor) submitPiece() {
	for l := &a.answer; len(l.left) > 0 && l.under < symbolsAtOnce; {
		l.next(a.sessionMessage(l.code, 0))
	}
}

// next fills the command of the answer's next message.
func (l *listAnswer) next(c *book.Command) {
	c.ClientID, c.Reason = l.id, l.reason
	l.under++
	if l.code == codeSecurityList {
		l.left = fillFragment(c, l.left)
	} else if len(l.left) > 0 {
		definition{l.left[0], l.total}.pack(c)
		l.left = l.left[1:]
	}
}

// listsOn goes on with an answer of which a message was sent. It tells whether that was the last.
func (a *Acceptor) listsOn(ev *book.Event) (last bool) {
	l := &a.answer
	if ev.Kind != book.SessionMessageSent || ev.Code != l.code || ev.ClientID != l.id || !l.continues(ev) {
		return false
	}
	l.under--
	if l.under == 0 && a.state == stateActive {
		a.submitPiece()
	}
	return l.under == 0
}

// continues tells a message of the answer from that of an earlier, short one.
func (l *listAnswer) continues(ev *book.Event) bool {
	l.begun = l.begun || ev.InSeq == l.request
	return l.begun && l.under > 0
}
