package simple

import (
	"encoding/binary"
	"fmt"
	"math"

	"exchange/book"
)

// All orders of a Book belong to one OUCH session. OUCH identifies an order by a rising UserRefNum,
// so the market needs no table of used ids, which would fill up. The order's ID travels in the data
// of its client order id, which all events repeat.
//
// A UserRefNum has 32 bits. When they are used up, the open orders move to a new market (renew).

const (
	instrument    = 1
	sessionNumber = 1
	epoch         = 1
	// idAt is the offset of the ID in a client order id. The market does not read these 8 bytes.
	idAt = book.SideLetter + 1
	// confirmEvery is how many commands pass between two receipts, which free the market's copies
	// of the reports.
	confirmEvery = 256
)

// session makes the commands for a market, and applies them.
type session struct {
	market *book.Market
	// number is the last UserRefNum that was used. A new order's ID is base plus its UserRefNum.
	number uint32
	base   ID
	// moved has the UserRefNums of the orders that came from the previous market, from 1.
	moved map[ID]uint32
	// The commands and the events are reused, so that a call allocates only its fills.
	enter, cancel, replace, receipt book.Command
	events                          []book.Event
}

// newMarket returns a market whose price nodes cannot run out. A price has 31 bits, and each layer
// of a side's tree covers 6 of them. So only the lowest layer can need a node for every order.
func newMarket(capacity int) *book.Market {
	const secondLayers, higherLayers = 2 << (31 - 12), 17_000
	nodes := capacity + min(capacity, secondLayers) + higherLayers
	return book.NewMarket(book.Limits{Orders: capacity, PriceNodes: nodes})
}

// open prepares an empty market for orders. The tick and the lot are one unit each.
func (s *session) open(m *book.Market) {
	const firm = "BOOK"
	name := book.MakeClientID(firm)
	m.Apply(&book.Command{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour()}, nil)
	commands, err := m.AppendRecord([]book.Command{
		{Kind: book.ListInstrument, ClientID: name, Price: 1, Qty: 1},
		{Kind: book.AddParticipant, ClientID: name},
		{Kind: book.AddSession, ClientID: name, OrigID: name, Protocol: book.OUCH},
		{Kind: book.SystemEvent, Code: book.StartOfMarketHours},
		{Kind: book.Logon, Session: sessionNumber, Protocol: book.OUCH},
	}, book.ParticipantTerms{Name: firm, AccountTerms: book.AccountTerms{WholeCapacity: true}}, 0)
	if err != nil {
		panic(fmt.Sprintf("invariant violated: the newest rules refuse a record: %v", err))
	}
	for i := range commands {
		m.Apply(&commands[i], nil)
	}
	s.market, s.number = m, 0
	s.enter = book.Command{Kind: book.Enter, Session: sessionNumber, Epoch: epoch, Protocol: book.OUCH,
		Instrument: instrument, ClientID: book.NumberID(0)}
	s.cancel = book.Command{Kind: book.Cancel, Session: sessionNumber, Epoch: epoch, Protocol: book.OUCH,
		OrigID: book.NumberID(0)}
	// These two commands follow the general rules. An OUCH Replace would lose the time priority,
	// and an OUCH receipt would not free the fills.
	s.replace = book.Command{Kind: book.Replace, Session: sessionNumber, Epoch: epoch, OrigID: book.NumberID(0)}
	s.receipt = book.Command{Kind: book.SessionMessage, Session: sessionNumber, Epoch: epoch}
}

// apply executes one command. Its events are valid until the next call.
func (s *session) apply(c *book.Command) []book.Event {
	if s.market.Index()%confirmEvery == 0 {
		s.confirm()
	}
	s.events = s.market.Apply(c, s.events[:0])
	return s.events
}

func (s *session) confirm() {
	s.receipt.Confirm(book.Receipt{From: 1, To: s.market.Session(sessionNumber).NextOut - 1})
	s.events = s.market.Apply(&s.receipt, s.events[:0])
}

// newOrder returns an Enter with a new ID. The caller must set the order's terms.
func (s *session) newOrder() *book.Command {
	if s.number == math.MaxUint32 {
		s.renew()
	}
	return s.enterOf(s.base + ID(s.number) + 1)
}

func (s *session) enterOf(id ID) *book.Command {
	s.number++
	s.enter.InSeq = uint64(s.number)
	setNumber(&s.enter.ClientID, s.number)
	binary.LittleEndian.PutUint64(s.enter.ClientID[idAt:], uint64(id))
	return &s.enter
}

// cancelOf returns a Cancel. The market answers it only if the order is open.
func (s *session) cancelOf(id ID) *book.Command {
	setNumber(&s.cancel.OrigID, s.numberOf(id))
	return &s.cancel
}

// replaceOf returns a Replace that leaves the given quantity open, or nil if the order is not open.
func (s *session) replaceOf(id ID, open, ticks int64) *book.Command {
	c := &s.replace
	setNumber(&c.OrigID, s.numberOf(id))
	o, found := s.market.OrderByClientID(sessionNumber, &c.OrigID)
	if !found {
		return nil
	}
	c.Qty, c.Price = o.Qty-o.Open+open, ticks
	return c
}

// numberOf returns an order's UserRefNum, or 0 if this market has never had the order.
func (s *session) numberOf(id ID) uint32 {
	if id > s.base+ID(len(s.moved)) && id <= s.base+ID(s.number) {
		return uint32(id - s.base)
	}
	return s.moved[id]
}

// renew enters the open orders into an empty market, in the order of their priority.
func (s *session) renew() {
	orders := s.market.RestingOrders(instrument, Buy, nil)
	orders = s.market.RestingOrders(instrument, Sell, orders)
	s.base += ID(s.number)
	s.moved = make(map[ID]uint32, len(orders))
	s.open(s.market.Renewed())
	for i := range orders {
		o := &orders[i]
		id := idIn(&o.ClientID)
		c := s.enterOf(id)
		c.Side, c.Qty, c.Price = o.Side, o.Open, o.Price
		s.apply(c)
		s.moved[id] = s.number
	}
	if s.market.Resting() != len(orders) {
		panic(fmt.Sprintf("invariant violated: %d of %d orders fit into the new market", s.market.Resting(), len(orders)))
	}
}

// setNumber changes the UserRefNum in a result of book.NumberID.
func setNumber(id *book.ClientID, number uint32) { binary.BigEndian.PutUint32(id[1:], number) }

func idIn(id *book.ClientID) ID { return ID(binary.LittleEndian.Uint64(id[idAt:])) }
