package book

import "exchange/book/internal/state"

// Some fields of Command and Event have a different meaning in each kind, and a view is a method
// that gives such a field its proper name. This file has the views for quotes (order_quote.go).

// QuoteSide is what a QuoteEntry asks for one side of its instrument.
type QuoteSide struct {
	// Stated is false if the entry leaves the side as it is.
	Stated bool
	// Reason is set if the gateway has refused the side, for example for a price off the tick.
	Reason Reason
	// Price is in ticks. Qty is the open quantity in lots, and 0 deletes the side.
	Price, Qty int64
}

// Quote is the content of a QuoteEntry command, besides its Instrument and ClientID.
type Quote struct {
	// Position counts the entries of one message, from 0.
	Position int
	// Set is a value of the gateway, which the answer to a failed side repeats.
	Set   uint64
	Sides [2]QuoteSide // indexed by Side
}

// SetQuote stores the content of a QuoteEntry.
func (c *Command) SetQuote(q Quote) {
	bid, offer := &q.Sides[Buy], &q.Sides[Sell]
	c.Seconds, c.NextIn = uint16(q.Position), q.Set
	c.RefTag = uint16(state.Flag(bid.Stated) | state.Flag(offer.Stated)<<1)
	c.RefMsgType = [2]byte{byte(bid.Reason), byte(offer.Reason)}
	c.Price, c.Qty, c.StopPrice, c.MinQty = bid.Price, bid.Qty, offer.Price, offer.Qty
}

// Quote returns the content of a QuoteEntry.
func (c *Command) Quote() Quote {
	return Quote{int(c.Seconds), c.NextIn, [2]QuoteSide{
		Buy:  {c.RefTag&1 != 0, Reason(c.RefMsgType[Buy]), c.Price, c.Qty},
		Sell: {c.RefTag&2 != 0, Reason(c.RefMsgType[Sell]), c.StopPrice, c.MinQty},
	}}
}

// QuoteAnswers says which QuoteAnswered events a MassQuote gets. The values are those of the FIX
// field QuoteResponseLevel (301).
type QuoteAnswers uint8

const (
	AnswerNone QuoteAnswers = iota
	AnswerFailures
	AnswerAll
)

// QuoteTerms has the count of a MassQuote's entries, and the answers that the client wants.
type QuoteTerms struct {
	Entries int
	Answers QuoteAnswers
}

// SetQuoteTerms stores the terms of a MassQuote.
func (c *Command) SetQuoteTerms(t QuoteTerms) {
	c.Seconds, c.RefTag = uint16(t.Entries), uint16(t.Answers)
}

// QuoteTerms returns the terms of a MassQuote.
func (c *Command) QuoteTerms() QuoteTerms { return QuoteTerms{int(c.Seconds), QuoteAnswers(c.RefTag)} }

// QuoteAnswer is the content of a QuoteAnswered event.
type QuoteAnswer struct {
	// OfSide is true if the event is about one failed side, and false if it is about the message.
	OfSide bool
	// Set is the Quote.Set of the failed side.
	Set uint64
	// Failed is the count of the message's failed sides. It is 0 if OfSide is true.
	Failed int
}

// QuoteAnswer returns the content of a QuoteAnswered event.
func (e *Event) QuoteAnswer() QuoteAnswer {
	return QuoteAnswer{e.Seconds != 0, e.OldRef, int(e.LastQty)}
}

// SetQuoteAnswer stores the content of a QuoteAnswered event.
func (e *Event) SetQuoteAnswer(a QuoteAnswer) {
	e.Seconds, e.OldRef, e.LastQty = uint16(state.Flag(a.OfSide)), a.Set, int64(a.Failed)
}

// FirstQuiet is the number that the first quiet event of a command has in place of a sequence
// number. No session reaches it, so an ExecID that is made from it is unique.
const FirstQuiet = 1_000_000_000_000

// Quiet reports whether the event is a change of a quote that is not reported to its owner, who has
// asked for it, or a refusal that the owner does not want to get. Such an event has a Session but
// no OutSeq. The records have it, and Source returns a number that stands for the OutSeq.
func (e *Event) Quiet() bool {
	return e.OutSeq == 0 && e.InSeq >= FirstQuiet && e.Conditions&Quoted != 0
}

// setQuiet makes the event the n-th quiet event of its command, from 0.
func (e *Event) setQuiet(session uint16, n int) { e.Session, e.InSeq = session, FirstQuiet+uint64(n) }

// endsQuotes is the Code of the Tick that EndQuotes returns.
const endsQuotes = 'O'

// EndQuotes returns a command that deletes all quotes, with the reason ExchangeOutage. The leader
// proposes it after an outage, because nobody could update a quote meanwhile.
func EndQuotes() Command { return Command{Kind: Tick, Code: endsQuotes} }
