package simulate

import (
	"slices"

	"exchange/book"
)

// quoteRules compare the book's quotes with the messages that the makers have sent, so they check
// the gateway too. A message is executed whole and once. A session has at most one quote on each
// side of an instrument, and that quote is the one of its last message about that side.
type quoteRules struct {
	messages map[string]*quoteMessage
	// quoted has the open quotes of each maker.
	quoted [2]quoteTable[*makerOrder]
	// message is the one that the present command executes; nil: there is none.
	message *quoteMessage
}

// quoteTable has a value for each instrument and side.
type quoteTable[T any] [3][2]T

// quoteMessage is a MassQuote or a QuoteCancel, as its maker has sent it.
type quoteMessage struct {
	id         string
	of         *maker
	sides      quoteTable[*statedSide] // nil: the side stays
	cancelsAll bool

	executed, answered, acknowledged bool
	// resent: it has waited too long to be executed. refused is the reason in its answer.
	resent  bool
	refused book.Reason
}

type statedSide struct {
	entry      string
	price, qty int64 // qty 0: the side is deleted
	invalid    bool
	// done: the side has entered the book, or its maker was told why not.
	done bool
}

func (k *makers) placeOf(o *makerOrder) **makerOrder {
	return &k.quoted[slices.Index(k.both[:], o.of)][o.at][o.side]
}

func (k *makers) endQuotes(why string, means func(*makerOrder) bool) int {
	return k.end(why, func(o *makerOrder) bool { return o.isQuote && means(o) })
}

// followEnds takes an event after which quotes must not trade.
func (k *makers) followEnds(m *book.Market, c *book.Command, e *book.Event) {
	came, of := &k.w.came, k.makerOf(e.Session)
	switch {
	case e.Kind == book.TradingStateChanged && k.first != 0 && e.Instrument >= k.first:
		at := int(e.Instrument - k.first)
		k.states[at] = quotedState{phase: e.TradingPhase(), halted: e.Halted(), uncrossing: k.states[at].uncrossing}
		if in := func(o *makerOrder) bool { return o.at == at }; e.Halted() {
			came[quotesHalted] += k.endQuotes("a halt", in)
		} else if e.TradingPhase() == book.PhaseClosed {
			came[quotesClosed] += k.endQuotes("the close", in)
		}
	case e.Kind == book.SystemEventOccurred && e.Code == book.EndOfMarketHours:
		came[quotesClosed] += k.endQuotes("the end of the day", func(*makerOrder) bool { return true })
	case of == nil:
	case e.Kind == book.SessionClosed && c.Kind != book.Gateway && !m.Session(e.Session).Connected:
		k.endQuotes("a disconnect", of.owns) // A Gateway command only makes room for a second connection.
	case e.Kind == book.SessionMessageSent && e.Code == book.MsgLogon:
		if e.Flags&book.ResetNumbers != 0 {
			k.endQuotes("a Logon with a reset", of.owns)
		} else if m.Session(e.Session).Quotes > 0 {
			came[quotesMoved]++
		}
	case e.Kind == book.Cancelled && e.Reason == book.SessionDisconnected:
		came[quotesDisconnected]++
	case e.Kind == book.Cancelled && e.Reason == book.ExchangeOutage:
		came[quotesInOutages]++
	}
}

// followEntry counts the messages whose entries a failover has cut off from their end.
func (k *makers) followEntry(of *maker, c *book.Command) {
	if c.Code != book.MoreQuotes && of.hasEntries {
		k.w.came[messagesCut]++
	}
	of.hasEntries = true
}

// beginMessage takes the command that executes a message.
func (k *makers) beginMessage(of *maker, c *book.Command) {
	sent := k.messages[c.ClientID.Text()]
	if sent == nil || sent.of != of || sent.executed {
		k.w.violated("the message %q of %s is executed again, or was never sent", c.ClientID.Text(), of.name)
		return
	}
	k.w.came[quoteMessages]++
	k.message, sent.executed, sent.resent, of.hasEntries = sent, true, c.Flags&book.PossResend != 0, false
	if sent.cancelsAll {
		k.endQuotes("its QuoteCancel", of.owns)
	}
}

// stated returns what the present command's message says about a side; nil: nothing.
func (k *makers) stated(of *maker, at int, side book.Side) *statedSide {
	if k.message == nil || k.message.of != of {
		return nil
	}
	return k.message.sides[at][side]
}

// enterQuote checks a quote that is new or changed.
func (k *makers) enterQuote(o *makerOrder, e *book.Event) {
	s, place, state := k.stated(o.of, o.at, o.side), k.placeOf(o), k.states[o.at]
	fault := ""
	switch {
	case s == nil || s.entry != o.id || s.done:
		fault = "the command's message does not ask for it"
	case s.invalid || s.price != o.price || s.qty != o.open || k.message.resent:
		fault = "its entry is invalid or stale, or has other terms"
	case *place != nil && *place != o:
		fault = "its side still has the quote " + (*place).id
	case o.ended != "":
		fault = "it has ended by " + o.ended
	case state.halted || state.phase == book.PhaseClosed:
		fault = "its instrument is halted or closed"
	default:
		s.done, *place = true, o
		return
	}
	k.w.violated("command %d: quote %d (%s) is %v with %d at %d, but %s", e.Index, e.OrderID, o.id, e.Kind, o.open, o.price, fault)
}

// mayCancelQuote reports whether there is a cause to cancel a quote that nothing has ended before.
func (k *makers) mayCancelQuote(o *makerOrder, e *book.Event) bool {
	s := k.stated(o.of, o.at, o.side)
	return s != nil && s.entry != o.id || e.Reason == book.SelfTradePrevented
}

// followAnswer checks that a message or a side is refused only for a reason that holds.
// checkReject has checked a lack of funds.
func (k *makers) followAnswer(of *maker, e *book.Event) {
	sent, holds := k.message, false
	switch at := int(e.Instrument) - int(k.first); {
	case sent == nil || sent.of != of || sent.id != e.ClientID.Text() || sent.answered:
	case !e.QuoteAnswer().OfSide:
		sent.answered, sent.refused = true, e.Reason
		holds = e.Reason == book.NoReason || e.Reason == book.QuoteResent && sent.resent ||
			e.Reason == book.ProtectionTripped && k.isFrozen(of)
	case e.Instrument == 0:
		holds = e.Reason == book.UnknownInstrument
	case sent.sides[at][e.Side] != nil && !sent.sides[at][e.Side].done:
		k.w.came[sidesFailed]++
		s, state := sent.sides[at][e.Side], k.states[at]
		s.done = true
		holds = s.invalid || e.Reason == book.InsufficientFunds || e.Reason == book.AuctionUnderWay ||
			e.Reason == book.InstrumentHalted && state.halted ||
			e.Reason == book.InstrumentClosed && state.phase == book.PhaseClosed ||
			e.Reason == book.MarketClosed && k.w.days.begun < len(k.w.days.changes)
	}
	if !holds {
		k.w.violated("command %d: the message %s gets a wrong answer about %q: %v", e.Index, e.ClientID.Text(), e.OrigID.Text(), e.Reason)
	}
}

// endMessage checks that the command has executed its whole message, and has left no old quote on a
// side that the message states.
func (k *makers) endMessage(m *book.Market) {
	sent := k.message
	if k.message = nil; sent == nil {
		return
	}
	if !sent.answered {
		k.w.violated("command %d: the message %s has no answer", m.Index(), sent.id)
	}
	if len(m.Backlogs(nil)) > 0 {
		k.w.came[quotesInBacklogs]++
	}
	for at, sides := range sent.sides {
		for side, s := range sides {
			if s == nil {
				continue
			}
			if !s.done && s.qty != 0 && sent.refused == book.NoReason {
				k.w.violated("command %d: a side of the entry %s is lost", m.Index(), s.entry)
			}
			old := k.quoted[slices.Index(k.both[:], sent.of)][at][side]
			switch {
			case old == nil || old.id == s.entry || old.ended != "":
			case k.states[at].uncrossing: // The auction may fill the old quote first.
				old.ended, old.allocated = "the message "+sent.id, true
			default:
				k.w.violated("command %d: the quote %s is stale after the message %s", m.Index(), old.id, sent.id)
			}
		}
	}
}
