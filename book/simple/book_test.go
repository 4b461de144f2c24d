package simple

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"exchange/book"
)

const cent Price = 1_000_000

func newBook(t testing.TB, capacity int) *Book {
	b, err := New("0.01", capacity)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func mustAdd(t testing.TB, b *Book, side book.Side, qty int64, price string) Result {
	r, err := b.Add(side, qty, price)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

type modelOrder struct {
	id    ID
	side  book.Side
	open  int64
	price Price
}

// model has the open orders, oldest first.
type model []modelOrder

func (m *model) enter(in modelOrder, rests bool) Result {
	r, sign := Result{ID: in.id}, 1-2*Price(in.side)
	for in.open > 0 {
		var best *modelOrder
		for i, o := range *m {
			if o.side != in.side && sign*o.price <= sign*in.price && (best == nil || sign*o.price < sign*best.price) {
				best = &(*m)[i]
			}
		}
		if best == nil {
			break
		}
		qty := min(in.open, best.open)
		in.open -= qty
		best.open -= qty
		r.Fills = append(r.Fills, Fill{qty, best.price, best.id, best.open})
		*m = slices.DeleteFunc(*m, func(o modelOrder) bool { return o.open == 0 })
	}
	if rests && in.open > 0 {
		*m = append(*m, in)
		r.Open = in.open
	}
	return r
}

func (m *model) replace(at int, open int64, price Price) Result {
	o := (*m)[at]
	if price == o.price && open <= o.open {
		(*m)[at].open = open
		return Result{ID: o.id, Open: open}
	}
	*m = slices.Delete(*m, at, at+1)
	return m.enter(modelOrder{o.id, o.side, open, price}, true)
}

func TestRandomCallsAgreeWithAModel(t *testing.T) {
	b, random := newBook(t, 10_000), rand.New(rand.NewPCG(1, 2))
	var m model
	ids := []ID{0, math.MaxUint64}
	for step := range 20_000 {
		if step%1000 == 500 {
			b.session.number = math.MaxUint32 - 3
		}
		side, qty, price := book.Side(random.IntN(2)), 1+random.Int64N(9), Price(998+random.IntN(5))*cent
		id := ids[len(ids)-1-random.IntN(min(len(ids), 20))]
		at := slices.IndexFunc(m, func(o modelOrder) bool { return o.id == id })
		var got, want Result
		var err, wantErr error
		switch call := random.IntN(10); {
		case call < 4:
			got, err = b.Add(side, qty, price.String())
			want = m.enter(modelOrder{got.ID, side, qty, price}, true)
			if len(ids) > 2 && got.ID <= ids[len(ids)-1] {
				t.Fatalf("step %d: the ID %d does not rise", step, got.ID)
			}
			ids = append(ids, got.ID)
		case call == 4:
			got, err = b.Take(side, qty, price.String())
			want = m.enter(modelOrder{got.ID, side, qty, price}, false)
		case at < 0 && call < 8:
			got, err = b.Replace(id, qty, price.String())
			wantErr = ErrNotOpen
		case at < 0:
			err, wantErr = b.Cancel(id), ErrNotOpen
		case call < 8:
			got, err = b.Replace(id, qty, price.String())
			want = m.replace(at, qty, price)
		default:
			err = b.Cancel(id)
			m = slices.Delete(m, at, at+1)
		}
		if !errors.Is(err, wantErr) || got.ID != want.ID || got.Open != want.Open || !slices.Equal(got.Fills, want.Fills) {
			t.Fatalf("step %d: got %+v and %v, want %+v and %v", step, got, err, want, wantErr)
		}
	}
	if renewals := b.session.base / math.MaxUint32; renewals != 20 {
		t.Errorf("the market was renewed %d times", renewals)
	}
}

// Prices that are far apart need the most price nodes.
func TestALargeOrderEmptiesAFullBook(t *testing.T) {
	const capacity = 30_000
	b := newBook(t, capacity)
	for i := range Price(capacity) {
		mustAdd(t, b, Sell, 2, ((1 + i<<16) * cent).String())
	}
	b.session.number = math.MaxUint32
	if _, err := b.Add(Sell, 1, "1"); !errors.Is(err, ErrFull) {
		t.Errorf("a full book answers %v", err)
	}
	r, err := b.Take(Buy, 3*capacity, AnyPrice)
	if err != nil || len(r.Fills) != capacity || r.Open != 0 || len(b.Depth(Sell, 1)) != 0 {
		t.Errorf("%d fills, %d open, %v", len(r.Fills), r.Open, err)
	}
}

func TestErrorsSayWhyAndChangeNothing(t *testing.T) {
	b := newBook(t, 2)
	id := mustAdd(t, b, Buy, 5, "1").ID
	for _, c := range []struct {
		qty   int64
		price string
		kind  error
		text  string
	}{
		{1, "1.005", ErrPrice, "multiple of the tick 0.01"},
		{1, "1.000000001", ErrPrice, "more than 8 decimals"},
		{1, "20000000.01", ErrPrice, "this tick is 20000000"},
		{1, "99999999999999999999", ErrPrice, "too large"},
		{1, "", ErrPrice, "above 0"},
		{1, "-1", ErrPrice, "above 0"},
		{1, AnyPrice, ErrPrice, "above 0"},
		{0, "1", ErrQuantity, "at least 1"},
		{1 << 32, "1", ErrQuantity, "at most 4294967295"},
	} {
		_, ofAdd := b.Add(Sell, c.qty, c.price)
		_, ofReplace := b.Replace(id, c.qty, c.price)
		for _, err := range []error{ofAdd, ofReplace} {
			if !errors.Is(err, c.kind) || !strings.Contains(err.Error(), c.text) {
				t.Errorf("%+v: got %v", c, err)
			}
		}
	}
	_, ofSide := b.Add(2, 1, "1")
	_, ofTick := New("0", 1)
	_, ofCapacity := New("1", 0)
	if ofSide == nil || ofTick == nil || ofCapacity == nil {
		t.Errorf("got %v, %v and %v", ofSide, ofTick, ofCapacity)
	}
	mustAdd(t, b, Buy, book.MaxShares, "20000000")
	if got := b.Depth(Buy, 5); !slices.Equal(got, []Level{{book.MaxShares, 2e9 * cent, 1}, {5, 100 * cent, 1}}) {
		t.Errorf("the bids are %v", got)
	}
}

// An iteration has four orders, of which two trade with each other and two are cancelled.
// BenchmarkMarket applies the same commands directly, as a baseline.
func BenchmarkBook(bench *testing.B) {
	b := newBook(bench, 1000)
	for bench.Loop() {
		bid, offer := mustAdd(bench, b, Buy, 5, "10.00"), mustAdd(bench, b, Sell, 5, "10.02")
		mustAdd(bench, b, Sell, 5, "10.01")
		mustAdd(bench, b, Buy, 5, "10.01")
		if b.Cancel(bid.ID) != nil || b.Cancel(offer.ID) != nil {
			bench.Fatal("an order is gone")
		}
	}
}

func BenchmarkMarket(bench *testing.B) {
	s := &newBook(bench, 1000).session
	add := func(side book.Side, ticks int64) {
		c := s.enterOf(0)
		c.Side, c.Qty, c.Price = side, 5, ticks
		s.apply(c)
	}
	for bench.Loop() {
		add(Buy, 1000)
		add(Sell, 1002)
		add(Sell, 1001)
		add(Buy, 1001)
		for number := s.number - 3; number < s.number-1; number++ {
			setNumber(&s.cancel.OrigID, number)
			s.apply(&s.cancel)
		}
	}
}
