package book

import (
	"slices"

	"exchange/book/internal/state"
)

// A mass quote or a quote cancel does not fit into one command. It takes these steps:
//
//  1. QuoteEntry commands store the entries with the session, and do nothing else.
//  2. The MassQuote command consumes the message's sequence number, and executes all entries. So a
//     failover never leaves a part of a message executed, and no order comes between its entries.
//  3. The same command answers the message. A mass quote never waits for its turn.
//
// If the whole message is refused, the sides that it states are deleted, because their owner no
// longer wants the old prices.

// quoting has the state of quotes, apart from the orders themselves.
type quoting struct {
	// entries has the stored entries of each session's next message. It grows when it is needed.
	entries [][]Quote
	// open counts the open quotes. A restore recomputes it.
	open int
	// message is valid only during a MassQuote command.
	message quoteMessage
}

// quoteMessage describes the MassQuote that is being executed.
type quoteMessage struct {
	id      ClientID
	inSeq   uint64
	code    byte
	answers QuoteAnswers
	// details and fields have the message's optional fields, as a number and as text.
	details uint32
	fields  []byte
	// refused is the reason for which the whole message fails, or NoReason.
	refused Reason
	// These fields count the failed sides and the quiet events so far.
	failed, quiet int
}

func (q *quoting) entriesOf(session uint16) *[]Quote {
	for len(q.entries) <= int(session) {
		q.entries = append(q.entries, nil)
	}
	return &q.entries[session]
}

// mayQuote reports whether the command comes from a session that can have quotes.
func (m *Market) mayQuote() bool {
	s := m.sessionOf()
	return s != nil && s.IsFIX() && m.cmd.Protocol != OUCH && m.version.hasQuotes()
}

// storeQuoteEntry executes a QuoteEntry command. A message's first one discards the entries that
// a lost connection has left unfinished.
func (m *Market) storeQuoteEntry() {
	if !m.mayQuote() || m.connection() == nil {
		return
	}
	c := m.cmd
	entries := m.quoting.entriesOf(c.Session)
	if c.Code != MoreQuotes {
		*entries = (*entries)[:0]
	}
	all := c.AppendQuotes(*entries)
	*entries = all[:min(len(all), MaxQuoteEntries)]
}

// massQuote executes a MassQuote command.
func (m *Market) massQuote() {
	if !m.mayQuote() || !m.accept() {
		return
	}
	c, terms := m.cmd, m.cmd.QuoteTerms()
	if c.InSeq != 0 {
		m.sessionOf().NoRequest() // The message takes no client order id.
	}
	stored := m.quoting.entriesOf(c.Session)
	entries := (*stored)[:min(len(*stored), terms.Entries)]
	*stored = (*stored)[:0]
	// A mass quote does not wait for its firm's mass cancel. Each entry does some of that work
	// instead, so that void orders seldom count against it.
	if f := m.walksOf(c.Session); f.holdsRequests() {
		m.helpFirm(f, len(entries))
	}
	q := &m.quoting.message
	*q = quoteMessage{id: c.ClientID, inSeq: c.InSeq, code: c.Code, answers: terms.Answers,
		details: m.requestDetails(), fields: m.describedFields(), refused: c.Reason}
	if q.refused == NoReason && len(entries) != terms.Entries {
		q.refused = QuoteIncomplete
	}
	if c.Code == CancelAllQuotes && q.refused == NoReason && m.sessionOf().Quotes != 0 && m.refusesMassCancel(c.Session) {
		q.refused = TooManyMassCancels
	}
	// From here on, the command is an Enter with the terms that all sides have in common.
	m.request = Command{Kind: Enter, Protocol: FIX, Session: c.Session, Conditions: c.Conditions & Described,
		SelfTrade: c.SelfTrade, Flags: c.Flags & PossResend}
	m.cmd = &m.request
	switch {
	case q.code == SetQuotes:
		m.setQuotes(entries)
	case q.refused != NoReason:
	case q.code == CancelQuotes:
		m.cancelQuotes(entries)
	case q.code == CancelAllQuotes:
		m.endQuotesOf(m.cmd.Session, UserRequest)
	default:
		q.refused = UnsupportedOrder
	}
	if q.answers >= AnswerAll || q.refused != NoReason {
		m.answerQuote(q.refused, QuoteAnswer{Failed: q.failed})
	}
}

// setQuotes executes the entries of a mass quote. If one of them trips the session's protection,
// all its quotes have ended, and the remaining entries are dropped.
func (m *Market) setQuotes(entries []Quote) {
	q, session := &m.quoting.message, m.cmd.Session
	enters := slices.ContainsFunc(entries, func(e Quote) bool { return e.Sides[Buy].enters() || e.Sides[Sell].enters() })
	switch {
	case enters && q.refused == NoReason:
		q.refused = m.massQuoteReason()
	case !enters && q.refused == DisksFull:
		q.refused = NoReason
	}
	for i := range entries {
		m.setQuote(&entries[i])
		if enters && q.refused == NoReason && m.isFrozen(session) {
			q.refused = ProtectionTripped
			return
		}
	}
}

// enters reports whether the side asks for a quote, and not for its deletion.
func (s *QuoteSide) enters() bool { return s.Stated && s.Qty != 0 }

// massQuoteReason returns the reason why no side of a mass quote may enter the book, or NoReason.
// The message counts once against the order rate.
func (m *Market) massQuoteReason() Reason {
	c := m.cmd
	switch {
	case c.Flags&PossResend != 0: // Executing it again could restore a side that has traded.
		return QuoteResent
	case m.sessionOf().Flags&DropCopy != 0:
		return NotAuthorized
	case c.SelfTrade >= selfTrades:
		return UnsupportedOrder
	case m.barredReason(c.Session) != NoReason:
		return m.barredReason(c.Session)
	case m.hasInvalidCustomer():
		return AccountInvalid
	case m.detailsReason() != NoReason:
		return m.detailsReason()
	case m.hasRate(c.Session):
		return m.countRate(c.Session)
	}
	return NoReason
}

// cancelQuotes cancels both sides in the instrument of each entry.
func (m *Market) cancelQuotes(entries []Quote) {
	for i := range entries {
		entry := &entries[i]
		if !m.ref.Has(entry.Instrument) {
			m.answerSide(entry, Buy, UnknownInstrument)
			continue
		}
		for side := Buy; side <= Sell; side++ {
			m.cancelQuote(m.findQuote(entry.Instrument, side), UserRequest)
		}
	}
}

// answerSide counts a failed side, and reports it if the client wants that.
func (m *Market) answerSide(entry *Quote, side Side, why Reason) {
	q := &m.quoting.message
	q.failed++
	if q.answers == AnswerNone {
		return
	}
	e := m.answerQuote(why, QuoteAnswer{OfSide: true, Set: entry.Set})
	e.OrigID, e.Side, e.Price, e.Qty = entry.ID, side, entry.Sides[side].Price, entry.Sides[side].Qty
	if m.ref.Has(entry.Instrument) {
		e.Instrument = entry.Instrument
	}
}

// answerQuote appends an answer. If the client wants none, only the records get it.
func (m *Market) answerQuote(why Reason, a QuoteAnswer) *Event {
	q, e := &m.quoting.message, m.event(QuoteAnswered)
	e.Code, e.InSeq, e.ClientID = q.code, q.inSeq, q.id
	e.SetQuoteAnswer(a)
	e.SetDetails(q.details)
	m.venue.setEventReason(e, why)
	if q.answers == AnswerNone {
		e.Conditions = Quoted
		m.sendQuietly(e)
	} else {
		m.send(e, m.cmd.Session)
	}
	return e
}

// sendQuietly takes the place of Market.send for a change that the quote's owner has asked for.
func (m *Market) sendQuietly(e *Event) {
	e.setQuiet(m.cmd.Session, m.quoting.message.quiet)
	m.quoting.message.quiet++
}

// section returns the snapshot section of the entries whose MassQuote has not come yet.
func (q *quoting) section(sessions int) state.Section {
	used := slices.ContainsFunc(q.entries, func(entries []Quote) bool { return len(entries) != 0 })
	return state.Section{Name: "quote entries", Empty: !used, Code: func(c *state.Codec) {
		for session := range state.Each[uint16](c, sessions, sessions, "sessions with quote entries") {
			var entries []Quote
			if session < len(q.entries) {
				entries = q.entries[session]
			}
			for i := range state.Each[uint8](c, len(entries), MaxQuoteEntries, "quote entries") {
				state.Element(c, &entries, i-1).code(c)
			}
			if c.Reading {
				*q.entriesOf(uint16(session)) = entries
			}
		}
	}}
}

func (q *Quote) code(c *state.Codec) {
	c.Values(&q.Instrument, &q.ID, &q.Set)
	for i := range q.Sides {
		s := &q.Sides[i]
		c.Values(&s.Stated, &s.Reason, &s.Price, &s.Qty)
	}
}
