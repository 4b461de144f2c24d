// Package trades keeps the newest trades of the day, so that an operator can cancel one. Memory is
// bounded: of older trades it keeps only each instrument's first, highest, lowest and last price.
// Store is the whole of it, with its snapshot section and its hash.
package trades

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"unsafe"

	"exchange/book/internal/clientid"
	"exchange/book/internal/state"
)

const (
	// Kept is how many trades are in memory.
	Kept = 1 << 17
	// MaxCancels is how many trades can be cancelled in a day.
	MaxCancels = 1 << 14
	// StoredBytes is what a trade takes in a snapshot, without its fees.
	StoredBytes = int(unsafe.Offsetof(Trade{}.Fees))
	chunkLen    = 1 << 9
)

// Trade has its price in ticks and its quantity in lots. The arrays are by side. Snapshots have a
// Trade as it lies in memory, up to its Fees.
type Trade struct {
	Match      uint64
	Time       int64
	Price      int64
	Qty        uint32
	Instrument uint16
	// Code is that of the trade's events. Resting is the side of the resting order.
	Code, Resting uint8
	Orders        [2]uint64
	ClientIDs     [2]clientid.ID
	Sessions      [2]uint16
	Cancelled     uint32 // 1: it is
	// Index is that of the trade's command, and Reports are the OutSeqs of its fills.
	Index   uint64
	Reports [2]uint64
	Fees    Fees
}

// Fees are what each side of a trade was charged, and at which rate. Payee is the participant that
// got them; 0: the trade had none.
type Fees struct {
	Amounts [2]int64
	Rates   [2]int32
	Payee   uint64
}

func (t *Trade) stored() *[StoredBytes / 8]uint64 {
	return (*[StoredBytes / 8]uint64)(unsafe.Pointer(t))
}

// Prices sum up an instrument's trades up to the match number Through, without the cancelled ones.
// Open 0: there is none, and Last is of an earlier day.
type Prices struct {
	Through                        uint64
	Open, High, Low, Last, LastQty int64
}

// sum adds what stands in a trade's place.
func (s *Store) sum(p *Prices, t *Trade) {
	price, qty := s.Standing(t)
	if qty == 0 || t.Match <= p.Through {
		return
	}
	if p.Open == 0 {
		p.Open, p.High, p.Low = price, price, price
	}
	*p = Prices{t.Match, p.Open, max(p.High, price), min(p.Low, price), price, qty}
}

// Adjustment is what cancels and corrections have changed of the fills of an order that had ended.
type Adjustment struct {
	Order         uint64
	Qty, Notional int64
}

// Store has the trades of one day.
type Store struct {
	// Before is the last match number that is not of this day.
	Before uint64
	// Older has, by instrument, what is known of the trades that are not in memory.
	Older       []Prices
	Cancels     []uint64 // match numbers
	Adjustments []Adjustment
	count       uint64 // of the day's trades
	chunks      [Kept / chunkLen]*[chunkLen]Trade
	changes     []Change
	// changeOf has the index of a chain's newest change by its first match number, and of each
	// correction by its own. It is derived.
	changeOf map[uint64]int
}

// NewDay forgets all trades.
func (s *Store) NewDay(lastMatch uint64) {
	s.Before, s.count, s.Cancels, s.Adjustments = lastMatch, 0, nil, nil
	s.changes, s.changeOf = nil, nil
}

// Count is how many trades the day has had.
func (s *Store) Count() uint64 { return s.count }

// Len is how many trades are in memory, and At gives one of them, the oldest first.
func (s *Store) Len() int        { return int(min(s.count, Kept)) }
func (s *Store) At(i int) *Trade { return s.place(s.count - uint64(s.Len()-i)) }

func (s *Store) place(n uint64) *Trade { return &s.chunks[n%Kept/chunkLen][n%chunkLen] }

// Next gives the place of a new trade. The caller sets all of it, and its Fees if
// the market has ever had any.
func (s *Store) Next() *Trade {
	if chunk := &s.chunks[s.count%Kept/chunkLen]; *chunk == nil {
		*chunk = new([chunkLen]Trade)
	}
	t := s.place(s.count)
	s.count++
	if s.count > Kept {
		s.sum(&s.Older[t.Instrument], t)
	}
	return t
}

// From is the index of the first trade whose match number is not below match.
func (s *Store) From(match uint64) int {
	return sort.Search(s.Len(), func(i int) bool { return s.At(i).Match >= match })
}

// Find is the trade of a match number; nil: it is not in memory.
func (s *Store) Find(match uint64) *Trade {
	if i := s.From(match); i < s.Len() && s.At(i).Match == match {
		return s.At(i)
	}
	return nil
}

// Dropped tells whether a match number is of this day, and older than the trades in memory.
func (s *Store) Dropped(match uint64) bool {
	return match > s.Before && s.count > Kept && match < s.At(0).Match
}

// PricesOf sums up all of an instrument's trades. It reads all trades in memory.
func (s *Store) PricesOf(instrument uint16) Prices {
	p := s.Older[instrument]
	for i := range s.Len() {
		if t := s.At(i); t.Instrument == instrument {
			s.sum(&p, t)
		}
	}
	return p
}

// Adjust adds to the adjustment of an order.
func (s *Store) Adjust(order uint64, qty, notional int64) {
	i, found := s.adjustmentOf(order)
	if !found {
		s.Adjustments = slices.Insert(s.Adjustments, i, Adjustment{Order: order})
	}
	a := &s.Adjustments[i]
	a.Qty, a.Notional = a.Qty+qty, a.Notional+notional
}

// AdjustmentOf is the sum of what Adjust was given for an order.
func (s *Store) AdjustmentOf(order uint64) Adjustment {
	if i, found := s.adjustmentOf(order); found {
		return s.Adjustments[i]
	}
	return Adjustment{}
}

func (s *Store) adjustmentOf(order uint64) (int, bool) {
	return sort.Find(len(s.Adjustments), func(i int) int { return cmp.Compare(order, s.Adjustments[i].Order) })
}

// CodeHead writes or reads all but the trades. Older must have its length.
func (s *Store) CodeHead(c *state.Codec) {
	c.Values(&s.Before, &s.count)
	for i := range s.Older {
		state.Value(c, &s.Older[i])
	}
	for i := range state.Each[uint32](c, len(s.Cancels), MaxCancels, "cancelled trades") {
		state.Value(c, state.Element(c, &s.Cancels, i-1))
	}
	for i := range state.Each[uint32](c, len(s.Adjustments), 2*MaxCancels, "adjusted orders") {
		state.Value(c, state.Element(c, &s.Adjustments, i-1))
	}
}

// Code writes or reads the trades, after CodeHead. sessions is the highest number of a session.
func (s *Store) Code(c *state.Codec, sessions int) {
	read := 0
	for i := range state.Each[uint32](c, s.Len(), s.Len(), "trades") {
		n := s.count - uint64(s.Len()-i+1)
		if chunk := &s.chunks[n%Kept/chunkLen]; *chunk == nil {
			*chunk = new([chunkLen]Trade)
		}
		t := s.place(n)
		state.Value(c, t.stored())
		if int(t.Instrument) >= len(s.Older) ||
			int(max(t.Sessions[0], t.Sessions[1])) > sessions ||
			t.Resting > 1 || t.Price < 1 || t.Price > math.MaxInt32 {
			c.Fail("trade %d", t.Match)
		}
		read++
	}
	if read != s.Len() {
		c.Fail("%d trades, counted are %d", read, s.Len())
	}
}

// CodeFees writes or reads the trades' Fees, after Code. participants is their highest number.
func (s *Store) CodeFees(c *state.Codec, participants int) {
	for i := 0; i < s.Len() && c.Err == nil; i++ {
		if s.chunks[(s.count-uint64(s.Len()-i))%Kept/chunkLen] == nil {
			c.Fail("fees without their trades")
			return
		}
		t := s.At(i)
		state.Value(c, &t.Fees)
		if t.Fees.Payee > uint64(participants) {
			c.Fail("the fees of trade %d", t.Match)
		}
	}
}

// Hash takes the trades into a rolling hash; ok is false if stop said so.
func (s *Store) Hash(h uint64, stop func() bool) (_ uint64, ok bool) {
	for i := range s.Len() {
		if i%state.ReadAtOnce == 0 && stop() {
			return 0, false
		}
		t := s.At(i)
		h = state.HashWords(h, t.stored()[:]...)
		if t.Fees.Payee != 0 {
			h = state.HashWords(h, state.Words(&t.Fees)...)
		}
	}
	return h, true
}
