// Package trades keeps the day's newest trades, so that an operator can cancel or correct them. Its
// memory is bounded: of older trades, it keeps only each instrument's first, highest, lowest and
// last price. Store holds all this, and has its own snapshot section and hash.
package trades

import (
	"math"
	"sort"
	"unsafe"

	"exchange/book/internal/clientid"
	"exchange/book/internal/state"
	"exchange/internal/prefetch"
)

const (
	// Kept is the maximum number of trades in memory.
	Kept = 1 << 17
	// MaxCancels is how many trades can be cancelled or corrected in one day.
	MaxCancels = 1 << 14
	// StoredBytes is the size of a trade in a snapshot, unpacked and without its fees and limits.
	StoredBytes = int(unsafe.Offsetof(Trade{}.Fees))
	chunkLen    = 1 << 9
)

// Trade is one trade of the day. Its price is in ticks, its quantity is in lots, and its arrays are
// indexed by side. Snapshots store the bytes before Fees unchanged, so that layout is fixed.
type Trade struct {
	Match      uint64
	Time       int64
	Price      int64
	Qty        uint32
	Instrument uint16
	// Code is the Code of the trade's Filled events: 0, a cross type or book.Correction. Resting is
	// the side of the resting order.
	Code, Resting uint8
	Orders        [2]uint64
	ClientIDs     [2]clientid.ID
	Sessions      [2]uint16
	Cancelled     uint32 // 1 if the trade was cancelled or corrected, and otherwise 0
	// Index is the index of the command that made the trade. Reports has the outbound sequence
	// numbers of the two fill reports.
	Index   uint64
	Reports [2]uint64
	Fees    Fees
	Limits  Limits
}

// Fees has the amount and the rate that each side of a trade was charged. Payee is the participant
// that received the fees, or 0 if the trade had no fees.
type Fees struct {
	Amounts [2]int64
	Rates   [2]int32
	Payee   uint64
}

func (t *Trade) stored() *[StoredBytes / 8]uint64 {
	return (*[StoredBytes / 8]uint64)(unsafe.Pointer(t))
}

// Prices summarizes an instrument's trades up to the match number Through, without the cancelled
// trades. If there are no such trades, Open is 0, and Last and LastQty may come from an earlier
// day.
type Prices struct {
	Through                        uint64
	Open, High, Low, Last, LastQty int64
}

// addToPrices adds trade t to the summary p. If t was corrected, the newest correction's price and
// quantity count in its place (Store.Standing). addToPrices skips a cancelled trade, a correction
// that counts in another trade's place, and a trade that p already covers.
func (s *Store) addToPrices(p *Prices, t *Trade) {
	price, qty := s.Standing(t)
	if qty == 0 || t.Match <= p.Through {
		return
	}
	if p.Open == 0 {
		p.Open, p.High, p.Low = price, price, price
	}
	*p = Prices{t.Match, p.Open, max(p.High, price), min(p.Low, price), price, qty}
}

// Adjustment is the total by which trade cancels and corrections have changed an order's filled
// quantity and value, after that order had ended.
type Adjustment struct {
	Order         uint64
	Qty, Notional int64
}

// Store has the trades of one day.
type Store struct {
	// Before is the last match number before this day began, or before the market began to keep
	// trades, if that was later.
	Before uint64
	// Older summarizes the trades that are not in memory. It is indexed by instrument number. An
	// element may be left over from an earlier day, until package book resets it at the
	// instrument's first trade of the day.
	Older       []Prices
	Cancels     []uint64 // the match numbers of the trades that were cancelled or corrected today
	Adjustments []Adjustment
	Fields      FieldHistory
	count       uint64 // counts the trades after Before, including those no longer in memory
	chunks      [Kept / chunkLen]*[chunkLen]Trade
	changes     []Change
	// earlier has the Adjustments of past days, one list for each day, newest first. Empty lists at
	// its end are removed.
	earlier [][]Adjustment
	// changeOf maps a match number to an index in the slice changes. An original trade maps to its
	// newest change, and a correction's trade maps to the change that created it. The map is
	// derived from that slice, and is not stored in snapshots.
	changeOf map[uint64]int
}

// NewDay forgets all trades and their changes. lastMatch is the last match number of the day that
// ends.
func (s *Store) NewDay(lastMatch uint64) {
	s.Before, s.count, s.Cancels, s.Adjustments = lastMatch, 0, nil, nil
	s.changes, s.changeOf, s.Fields = nil, nil, FieldHistory{}
}

// Count returns how many trades have been added since NewDay.
func (s *Store) Count() uint64 { return s.count }

// Len returns how many trades are in memory.
func (s *Store) Len() int { return int(min(s.count, Kept)) }

// At returns the trade in memory with index i. Index 0 is the oldest trade.
func (s *Store) At(i int) *Trade { return s.place(s.count - uint64(s.Len()-i)) }

func (s *Store) place(n uint64) *Trade { return &s.chunks[n%Kept/chunkLen][n%chunkLen] }

// Next returns the memory for a new trade. If the store is full (the constant Kept), Next adds the
// oldest trade to the summary in s.Older and reuses that trade's memory. So the caller must set
// every field. It may leave out Fees or Limits only if no trade of the market has had them.
func (s *Store) Next() *Trade {
	if chunk := &s.chunks[s.count%Kept/chunkLen]; *chunk == nil {
		*chunk = new([chunkLen]Trade)
	}
	t := s.place(s.count)
	s.count++
	if s.count > Kept {
		s.addToPrices(&s.Older[t.Instrument], t)
	}
	prefetch.Long(t, unsafe.Sizeof(*t)) // for the next trade
	return t
}

// From returns the index of the first trade in memory whose match number is at least match. It
// returns Len if there is no such trade.
func (s *Store) From(match uint64) int {
	return sort.Search(s.Len(), func(i int) bool { return s.At(i).Match >= match })
}

// Find returns the trade with a match number, or nil if that trade is not in memory.
func (s *Store) Find(match uint64) *Trade {
	if i := s.From(match); i < s.Len() && s.At(i).Match == match {
		return s.At(i)
	}
	return nil
}

// Dropped reports whether a match number is from today, but too old for its trade to be still in
// memory.
func (s *Store) Dropped(match uint64) bool {
	return match > s.Before && s.count > Kept && match < s.At(0).Match
}

// PricesOf returns the summary of all of an instrument's trades of the day. If the instrument has
// not traded today, the result may be from an earlier day (see Store.Older). PricesOf has to read
// every trade in memory.
func (s *Store) PricesOf(instrument uint16) Prices {
	p := s.Older[instrument]
	for i := range s.Len() {
		if t := s.At(i); t.Instrument == instrument {
			s.addToPrices(&p, t)
		}
	}
	return p
}

// CodeHead writes or reads the snapshot data that comes before the trades: the counters, and the
// fields Older, Cancels and Adjustments. Before a read, the caller must give s.Older an element for
// each instrument number.
func (s *Store) CodeHead(c *state.Codec) {
	c.Values(&s.Before, &s.count)
	for i := range s.Older {
		state.Value(c, &s.Older[i])
	}
	for i := range state.Each[uint32](c, len(s.Cancels), MaxCancels, "cancelled trades") {
		state.Value(c, state.Element(c, &s.Cancels, i-1))
	}
	codeAdjustments(c, &s.Adjustments)
}

// Section returns the snapshot's section with the trades in memory, without their fees. It must
// come after CodeHead. The argument sessions is the highest valid session number. There are two
// such sections, and a section is written only if used is true. The packed one stores each trade as
// its difference from the previous trade.
func (s *Store) Section(sessions int, packed, used bool) state.Section {
	name := "trades"
	if packed {
		name = "packed trades"
	}
	return state.Section{Name: name, Empty: !used || s.Len() == 0, Large: true,
		Code: func(c *state.Codec) { s.code(c, sessions, packed) }}
}

func (s *Store) code(c *state.Codec, sessions int, packed bool) {
	var previous Trade
	read := 0
	for i := range state.Each[uint32](c, s.Len(), s.Len(), "trades") {
		n := s.count - uint64(s.Len()-i+1)
		if chunk := &s.chunks[n%Kept/chunkLen]; *chunk == nil {
			*chunk = new([chunkLen]Trade)
		}
		t := s.place(n)
		if packed {
			state.Difference(c, previous.stored()[:], t.stored()[:])
		} else {
			state.Value(c, t.stored())
		}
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

// CodeFees writes each trade's Fees to a snapshot, or reads them from it. It must be called after
// the trades' Section. The argument participants is the highest valid participant number.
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

// Hash adds the trades in memory and Fields to the rolling hash h. It gives up and returns false if
// stop returns true.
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
		if t.Limits.Known() {
			h = state.HashWords(h, uint64(uint32(t.Limits[0]))<<32|uint64(uint32(t.Limits[1])))
		}
	}
	return s.Fields.hash(h, stop)
}
