package ledger

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/records"
	"exchange/internal/testnet"
)

const fewCustomers = 5

// story is a small venue, with all rows that its market has made. Its blotters drop nothing, so
// they say what the files must have of orders and fills.
type story struct {
	*venue
	random *rand.Rand
	rows   []Row
}

func newStory(t *testing.T, seed uint64) *story {
	cfg := config.Default()
	cfg.Limits.Orders, cfg.Limits.ClientIDs = 5000, 100_000
	s := &story{venue: newVenue(t, cfg, 32<<10), random: rand.New(rand.NewPCG(seed, 1))}
	s.applied = func() {
		for made := range book.AccountsOf(s.market).Rows() {
			s.rows = append(s.rows, withoutNumbers(Named(s.market, made)))
		}
	}
	s.open(fewCustomers)
	return s
}

func withoutNumbers(r Row) Row {
	r.Participant, r.Counterparty = 0, 0
	return r
}

// play has days with orders that live for days, cancels, transfers, and cancelled and corrected
// trades.
func (s *story) play(days int) {
	r := s.random
	for range days {
		earlier := s.market.LastMatch()
		for range 400 {
			n, last := r.IntN(fewCustomers), s.market.LastMatch()
			switch kind := r.IntN(100); {
			case kind < 3:
				s.transfer(book.Transfer{Participant: customer(n), Currency: "USD", Amount: "7", Withdraw: r.IntN(2) == 0})
			case kind < 5:
				s.transfer(book.Transfer{Participant: customer(n), Currency: "ABC", Amount: "3", Withdraw: true,
					To: customer((n + 1) % fewCustomers)})
			case kind < 9 && last > earlier:
				match := earlier + 1 + r.Uint64N(last-earlier)
				if !slices.Contains(s.market.CancelledTrades(), match) {
					s.record(book.TradeCancel{Match: match, Qty: r.Int64N(2)})
				}
			case kind < 25:
				cancel := book.Command{Kind: book.Cancel}
				cancel.SetOrderID(1 + r.Uint64N(book.LastOrderID(s.market)+1))
				s.decide(s.request(n, cancel))
			default:
				s.decide(s.order(n, book.Side(r.IntN(2)), uint16(1+r.IntN(2)), 1+r.Int64N(9), 995+r.Int64N(10)))
			}
		}
		s.newDay()
	}
}

// window keeps the first or the last so many of some items.
func window[T any](all []T, limit int, first bool) []T {
	if first {
		return all[:min(limit, len(all))]
	}
	return all[max(len(all)-limit, 0):]
}

func same[T comparable](t *testing.T, query any, got, want []T) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Fatalf("%+v gives %d items, and the market has made %d:\n%+v\n%+v", query, len(got), len(want),
			window(got, 3, true), window(want, 3, true))
	}
}

// perhaps returns a value now and then, and else the zero one.
func perhaps[T any](r *rand.Rand, value T) (zero T) {
	if r.IntN(3) == 0 {
		return value
	}
	return zero
}

// check compares random pages of all lists with what the market has made.
func (s *story) check() {
	s.sync()
	for range sized(150, 20) {
		s.checkRows()
		s.checkWeb()
	}
}

func (s *story) checkRows() {
	r := s.random
	row := func() *Row { return &s.rows[r.IntN(len(s.rows))] }
	q := Query{Participant: row().Owner, Currency: perhaps(r, row().Currency), Transfers: r.IntN(4) == 0,
		Low: perhaps(r, row().ID()), High: perhaps(r, row().ID()), From: perhaps(r, row().Time), To: perhaps(r, row().Time),
		Limit: 1 << r.IntN(13), Oldest: r.IntN(2) == 0}
	if q.Transfers {
		q.Participant, q.Kind, q.Sign = perhaps(r, q.Participant), perhaps(r, book.LedgerTransfer), perhaps(r, -1)
	}
	excluded := func(row *Row) bool {
		return q.Participant != "" && row.Owner != q.Participant || q.Currency != "" && row.Currency != q.Currency ||
			q.Transfers && row.TransferID == "" || q.Kind != 0 && row.Kind != q.Kind || q.Sign != 0 && !row.Amount.IsNegative() ||
			!q.Low.before(row.ID()) || q.High != ID{} && !row.ID().before(q.High) || row.Time < q.From || q.To != 0 && row.Time >= q.To
	}
	var want []Row
	for i := range s.rows {
		if !excluded(&s.rows[i]) {
			want = append(want, s.rows[i])
		}
	}
	page := s.list(q)
	slices.Reverse(page.Rows)
	for i := range page.Rows {
		page.Rows[i] = withoutNumbers(page.Rows[i])
	}
	same(s.t.(*testing.T), q, page.Rows, window(want, q.Limit, q.Oldest))
	if page.Missing != "" {
		s.t.Fatalf("%+v: %s", q, page.Missing)
	}
}

func (s *story) checkWeb() {
	r, t, n := s.random, s.t.(*testing.T), s.random.IntN(fewCustomers)
	moment := func() int64 { return s.rows[r.IntN(len(s.rows))].Time }
	q := s.webQuery(n)
	q.Instruments = perhaps(r, func(number uint16) bool { return number == 2 })
	q.From, q.Limit, q.Rising = perhaps(r, moment()), 1<<r.IntN(11), r.IntN(2) == 0
	q.Low = perhaps(r, r.Uint64N(book.LastOrderID(s.market)))
	if r.IntN(3) == 0 {
		q.High = r.Uint64N(book.LastOrderID(s.market))
	}
	if r.IntN(3) == 0 {
		q.To = moment()
	}
	q.Account = perhaps(r, book.MakeClientID("eve"))
	isHers := func(account book.ClientID) bool { return q.Account[0] == 0 || account == q.Account }
	wanted := func(position uint64, instrument uint16, at int64) bool {
		return position > q.Low && position < q.High && (q.Instruments == nil || instrument == 2) && at >= q.From && at < q.To
	}
	from := map[bool]uint64{false: 1<<64 - 1}[q.Rising]
	var orders []book.WebOrder
	for id, o := range s.market.WebOrders(session(n), true, q.Rising, from) {
		if wanted(id, o.Instrument, o.Created) && isHers(o.Account) {
			orders = append(orders, *o)
		}
	}
	same(t, q, s.endedOrders(q).Items, window(orders, q.Limit, true))
	if len(orders) > 0 {
		q.Order = perhaps(r, orders[0].ID)
	}
	var fills []book.WebFill
	for position, f := range s.market.WebFills(session(n), q.Rising, from) {
		if wanted(position, f.Instrument, f.Time) && isHers(f.Account) && (q.Order == 0 || f.OrderID == q.Order) {
			fills = append(fills, *f)
		}
	}
	same(t, q, s.fills(q).Items, window(fills, q.Limit, true))
}

func TestPagesHaveWhatTheMarketHasMade(t *testing.T) {
	for _, memtableBytes := range []int{smallestMemtable, largestMemtable} {
		s := newStory(t, uint64(memtableBytes))
		s.play(3) // these days exist before any file does
		s.start(memtableBytes)
		s.check()
		s.play(2)
		s.check()
		s.play(1)
		s.forget()
		s.start(memtableBytes)
		s.check()
		if len(s.files()) < 6 || s.warnings.Load() > 0 {
			t.Errorf("six days have %d files, with %d warnings", len(s.files()), s.warnings.Load())
		}
	}
}

func TestTimesThatGoBackAreFound(t *testing.T) {
	s := newStory(t, 2)
	s.play(1)
	for range 50 {
		s.transfer(book.Transfer{Participant: customer(0), Currency: "USD", Amount: "1"})
	}
	s.now = s.now.Add(-36 * time.Hour)
	s.decide(book.SetTime())
	if s.market.Time() != s.now.UnixNano() {
		t.Fatal("the time has not gone back")
	}
	s.play(2)
	s.forget()
	s.start(largestMemtable)
	s.check()
}

func TestFilesAreMadeAgain(t *testing.T) {
	if !testnet.Long {
		t.Skip("it takes seconds, and runs with the tag long")
	}
	s := newStory(t, 3)
	s.play(4)
	s.forget()
	s.start(smallestMemtable)
	s.check()
	flip := func(path string) error {
		content, err := os.ReadFile(path)
		must(t, err)
		content[s.random.IntN(len(content))] ^= 1 << s.random.IntN(8)
		return os.WriteFile(path, content, 0o600)
	}
	cut := func(path string) error { return os.Truncate(path, 100) }
	for _, restart := range []bool{false, true} {
		for _, change := range []func(string) error{flip, cut, os.Remove} {
			for _, path := range s.files() {
				if s.random.IntN(3) == 0 {
					change(path) // the builder may have removed it
				}
			}
			if restart {
				s.start(smallestMemtable)
			}
			s.check()
		}
	}
	must(t, os.RemoveAll(filepath.Join(s.dir, config.StatementsDir)))
	s.check()
}

// The files of another history are as those of entries that a restore or a takeover gave up.
func TestFilesOfAnotherHistoryAreNotUsed(t *testing.T) {
	lost, s := newStory(t, 4), newStory(t, 5)
	lost.play(3)
	lost.start(smallestMemtable)
	lost.check()
	lost.stop()
	s.play(4)
	must(t, os.CopyFS(filepath.Join(s.dir, config.StatementsDir), os.DirFS(filepath.Join(lost.dir, config.StatementsDir))))
	s.forget()
	s.start(smallestMemtable)
	s.check()
}

func TestAPageSaysWhereTheRecordsEnd(t *testing.T) {
	s := newStory(t, 6)
	s.play(8)
	s.forget()
	s.start(largestMemtable)
	s.check()
	days, err := filepath.Glob(filepath.Join(s.dir, records.Dir, "*DAY[0-2]"))
	must(t, err)
	for _, day := range days {
		must(t, os.RemoveAll(day))
	}
	files := len(s.files())
	s.reader.Reconcile()
	q := Query{Participant: customer(0), Limit: 10_000}
	page := s.list(q)
	_, named, _ := strings.Cut(page.Missing, "the rows are complete from ")
	from, err := time.Parse(time.RFC3339Nano, named)
	if err != nil || len(s.files()) >= files {
		t.Fatalf("%d of %d files are left, and the page says %q", len(s.files()), files, page.Missing)
	}
	web := s.webQuery(0)
	web.Limit = 10_000
	if s.fills(web).LacksUntil == 0 || s.endedOrders(web).LacksUntil == 0 {
		t.Error("fills or orders lack days without saying so")
	}
	web.From, q.From = from.UnixNano(), from.UnixNano()
	want := slices.DeleteFunc(s.rows, func(r Row) bool { return r.Owner != customer(0) || r.Time < q.From })
	page = s.list(q)
	if page.Missing != "" || len(page.Rows) != len(want) || s.fills(web).LacksUntil != 0 {
		t.Errorf("from that time on there are %d of %d rows: %q", len(page.Rows), len(want), page.Missing)
	}
	if page := s.list(Query{Participant: customer(0), Limit: 10}); page.Missing != "" {
		t.Errorf("the newest rows lack nothing, but the page says %q", page.Missing)
	}
}

// More orders rest than a replay's first tables have room for.
func TestTheReplayGrowsWithTheMarket(t *testing.T) {
	if !testnet.Long {
		t.Skip("it takes seconds, and runs with the tag long")
	}
	const orders = 70_000
	cfg := config.Default()
	cfg.Limits.Orders, cfg.Limits.ClientIDs = 1<<19, 1<<20
	v := newVenue(t, cfg, 16<<20)
	v.open(fewCustomers)
	v.start(largestMemtable)
	for i := range orders {
		v.decide(v.order(i%fewCustomers, book.Sell, 1, 1, 1000+int64(i/(orders-2))))
		if i%10_000 == 0 {
			v.decide(v.order(0, book.Sell, 2, 1, 1000), v.order(1, book.Buy, 2, 1, 1000))
		}
	}
	v.decide(v.order(0, book.Sell, 2, 1, 1000), v.order(1, book.Buy, 2, 1, 1000))
	for range 2 { // at last from snapshots that have all the orders
		v.newDay()
		v.newDay()
		q := v.webQuery(1)
		q.Limit = 100
		if got := len(v.fills(q).Items); got != 8 || v.market.Resting() != orders || v.warnings.Load() > 0 {
			t.Fatalf("%d of 8 fills are listed, with %d open orders and %d warnings", got, v.market.Resting(), v.warnings.Load())
		}
		v.start(largestMemtable)
	}
}

func TestANewPersonHasNoneOfANamesHistory(t *testing.T) {
	s := newStory(t, 7)
	change := func(op book.Op, same bool) {
		s.record(book.ParticipantChange{ParticipantSpec: book.ParticipantSpec{Name: "ANN"}, Op: op, SameCustomer: same})
	}
	move := func(amount string, withdraw bool) {
		s.transfer(book.Transfer{Participant: "ANN", Currency: "USD", Amount: amount, Withdraw: withdraw})
	}
	expect := func(want string) {
		t.Helper()
		s.newDay()
		s.forget()
		s.start(largestMemtable)
		var amounts []string
		for _, r := range s.list(Query{Participant: "ANN", Transfers: true, Limit: 9}).Rows {
			amounts = append(amounts, r.Amount.String())
		}
		if got := strings.Join(amounts, " "); got != want {
			t.Errorf("ANN has the rows %q, want %q", got, want)
		}
	}
	change(book.OpAdd, false)
	move("5", false)
	change(book.OpRemove, false)
	change(book.OpAdd, true)
	move("5", true)
	expect("-5 5")
	change(book.OpRemove, false)
	change(book.OpAdd, false)
	move("7", false)
	expect("7")
}

// The builder has passed on all items before each entry comes, as in a market with little to do.
func TestFilesThatFillSlowlyLeaveNoHole(t *testing.T) {
	s := newStory(t, 8)
	s.start(smallestMemtable)
	for len(s.files()) < 3 {
		s.decide(s.order(0, book.Sell, 1, 1, 1000), s.order(1, book.Buy, 1, 1, 1000))
		s.sync()
		q := s.webQuery(0)
		q.Limit = 10_000
		if page := s.fills(q); page.LacksUntil != 0 || uint64(len(page.Items)) != s.market.Trades() {
			t.Fatalf("%d of %d fills are listed, with a hole up to %d", len(page.Items), s.market.Trades(), page.LacksUntil)
		}
	}
	s.forget()
	s.start(smallestMemtable)
	s.check()
}

func TestACancelCountsWhileItsFileIsMadeAgain(t *testing.T) {
	s := newStory(t, 9)
	s.decide(s.order(0, book.Sell, 1, 1, 1000), s.order(1, book.Buy, 1, 1, 1000))
	for range 100 {
		s.decide(s.order(2, book.Sell, 1, 1, 1000), s.order(3, book.Buy, 1, 1, 1000))
	}
	s.record(book.TradeCancel{Match: 1})
	s.newDay()
	s.start(smallestMemtable)
	q := s.webQuery(0)
	q.Limit = 9
	s.fills(q)
	for range 2 {
		for _, path := range s.files()[1:] {
			must(t, os.Remove(path))
		}
		if q.Order == 0 && s.endedOrders(q).Items[0].Cum != 0 || len(s.fills(q).Items) != 0 {
			t.Error("the cancelled trade is back")
		}
		q.Order = 1
	}
}
