package week

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"
)

// The views of agreeing.
const (
	buyerView = iota
	sellerView
	ouchView
	copyView
)

// agreeing is a short week without a fault. On the first day FIX client B buys 10 from S and 5 from
// OUCH client O, and the rest of its day order expires. S also has an order that stays.
func agreeing() *facts {
	midnight := time.Date(2027, 1, 7, 5, 0, 0, 0, time.UTC)
	const price = 10_0000
	first, second := trade{1, "ABC", 10, price}, trade{2, "ABC", 5, price}
	f := &facts{
		days: []tradingDay{{"D1", midnight}, {"D2", midnight.AddDate(0, 0, 1)}, {"D3", midnight.AddDate(0, 0, 2)}},
		orders: []*order{
			{client: "B", id: "b", account: "FUND", symbol: "ABC", side: buy, timeInForce: forDay, quantity: 20},
			{client: "S", id: "s", account: "OWN", symbol: "ABC", side: sell, timeInForce: immediate, quantity: 10},
			{client: "O", id: "o", symbol: "ABC", side: sell, timeInForce: forDay, quantity: 5},
			{client: "S", id: "stays", account: "OWN", symbol: "ABC", side: sell, timeInForce: tillCancelled, quantity: 7},
		},
		feed:    []feedSession{{messages: 9, trades: []trade{first, second}}, {messages: 3}, {messages: 3}},
		book:    map[level]int64{{"ABC", sell, price}: 7},
		counted: 2,
		figures: []figures{{1, "ABC", 15, 15, price, []trade{{0, "ABC", 5, price}, {0, "ABC", 10, price}}}},
	}
	say := func(order int, kind byte, execID string, filled, open int64, t trade) report {
		o := f.orders[order]
		r := report{kind: kind, order: o.id, account: o.account, symbol: o.symbol, side: o.side, price: price,
			filled: filled, open: open, match: t.match, lastQty: t.quantity, lastPrice: t.price}
		if execID != "" {
			r.execID, r.orderID, r.time = execID, uint64(100+order), midnight
		}
		return r
	}
	f.views = []view{
		buyerView: {name: "B", firm: "ALPHA", reports: []report{
			say(0, execNew, "b1", 0, 20, trade{}), say(0, execTrade, "b2", 10, 10, first),
			say(0, execTrade, "b3", 15, 5, second), say(0, execExpired, "b4", 15, 0, trade{}),
			say(0, execStatus, "0", 15, 0, trade{}),
		}},
		sellerView: {name: "S", firm: "BETA", reports: []report{
			say(1, execNew, "s1", 0, 10, trade{}), say(1, execTrade, "s2", 10, 0, first), say(3, execNew, "s3", 0, 7, trade{}),
		}},
		ouchView: {name: "O", firm: "ALPHA", ouch: true, reports: []report{
			say(2, execNew, "", 0, 5, trade{}), say(2, execTrade, "", 5, 0, second),
		}},
		copyView: {name: "COPY", firm: "ALPHA", dropCopy: true},
	}
	for _, r := range append(slices.Clone(f.views[buyerView].reports[:4]), say(2, execTrade, "o2", 5, 0, second)) {
		r.order = ""
		f.views[copyView].reports = append(f.views[copyView].reports, r)
	}
	for replica := 1; replica <= 2; replica++ {
		f.exports = append(f.exports, export{replica: replica, rows: []row{
			{first, "D1", party{"ALPHA", "B", 100, "FUND", "b2"}, party{"BETA", "S", 101, "OWN", "s2"}},
			{second, "D1", party{"ALPHA", "B", 100, "FUND", "b3"}, party{"ALPHA", "O", 102, "", "o2"}},
		}})
	}
	return f
}

func (f *facts) at(view, i int) *report { return &f.views[view].reports[i] }

func (f *facts) drop(view, i int) {
	f.views[view].reports = slices.Delete(f.views[view].reports, i, i+1)
}

// repeat appends a changed copy of a report.
func (f *facts) repeat(view, i int, change func(*report)) {
	r := *f.at(view, i)
	change(&r)
	f.views[view].reports = append(f.views[view].reports, r)
}

func TestTheJudgeAcceptsWhatIsAllowed(t *testing.T) {
	for name, change := range map[string]func(*facts){
		"agreement":           func(*facts) {},
		"a marked repetition": func(f *facts) { f.repeat(buyerView, 1, func(r *report) { r.again = true }) },
		"a resent order that is refused": func(f *facts) {
			f.repeat(sellerView, 0, func(r *report) { r.kind, r.execID = execRejected, "s9" })
		},
		"an order that was sent while the clocks were set": func(f *facts) {
			f.orders = append(f.orders, &order{client: "S", id: "late", refused: true})
		},
		"orders of midnight that trade on the next day": func(f *facts) {
			for _, o := range f.orders {
				o.lastDay = 1
			}
			f.feed[0], f.feed[1], f.exports = f.feed[1], f.feed[0], nil
		},
	} {
		f := agreeing()
		change(f)
		if len(f.verdict()) > 0 {
			t.Errorf("%s: %v", name, f.verdict())
		}
	}
}

func TestTheJudgeFindsEachDisagreement(t *testing.T) {
	cases := []struct {
		check, text string
		plant       func(*facts)
	}{
		{checkTwice, "order s was entered 2 times", func(f *facts) {
			f.repeat(sellerView, 0, func(r *report) { r.execID, r.orderID = "s9", 999 })
		}},
		{checkTwice, "order s is for 10, and 20 were filled", func(f *facts) {
			f.repeat(sellerView, 1, func(r *report) { r.execID, r.match = "s9", 3 })
		}},
		{checkTwice, "one side of trade 2 was reported twice", func(f *facts) { f.repeat(ouchView, 1, func(*report) {}) }},

		{checkOutlived, "order b ended with session D1, but made trade 1", func(f *facts) {
			f.feed[0], f.feed[1], f.exports = f.feed[1], f.feed[0], nil
		}},
		{checkOutlived, "order b ended with session D1, but made trade 1", func(f *facts) {
			f.orders[1].firstDay, f.orders[1].lastDay = 1, 1 // after a restart, before the new session
		}},
		{checkOutlived, "order b is open for its owner", func(f *facts) { f.drop(buyerView, 3) }},
		{checkOutlived, "order stays is open for its owner, though session D2", func(f *facts) {
			f.orders[3].timeInForce, f.orders[3].goodDays = tillDate, 1
		}},

		{checkEarly, "order b expired at", func(f *facts) { f.days[0].ends = f.days[0].ends.Add(time.Second) }},
		{checkEarly, "order b expired at", func(f *facts) { f.orders[0].timeInForce, f.orders[0].goodDays = tillDate, 1 }},
		{checkEarly, "good beyond the week", func(f *facts) { f.orders[0].timeInForce = tillCancelled }},

		{checkClients, "the seller S has no report of trade 1", func(f *facts) { f.drop(sellerView, 1) }},
		{checkClients, "the seller O has no report of trade 2", func(f *facts) { f.drop(ouchView, 1) }},
		{checkClients, "order b has fills of 5, but its last report says 15", func(f *facts) { f.drop(buyerView, 1) }},
		{checkClients, "trade 1 is 10 ABC at 10.01 for S", func(f *facts) { f.at(sellerView, 1).lastPrice += 100 }},
		{checkClients, `order s has Account "OWN"`, func(f *facts) { f.at(sellerView, 1).account = "" }},
		{checkClients, "order stays was not acknowledged: it has no answer", func(f *facts) { f.drop(sellerView, 2) }},
		{checkClients, "it was rejected: expire time has passed", func(f *facts) {
			f.at(sellerView, 2).kind, f.at(sellerView, 2).text = execRejected, "expire time has passed"
		}},
		{checkClients, "but its status has 0", func(f *facts) { f.at(buyerView, 4).orderID = 0 }},
		{checkClients, "S got a report (150=0) of the order \"b\"", func(f *facts) { f.at(sellerView, 0).order = "b" }},
		{checkClients, "twice, without PossResend", func(f *facts) { f.repeat(buyerView, 1, func(*report) {}) }},
		{checkClients, "with two contents", func(f *facts) {
			f.repeat(buyerView, 1, func(r *report) { r.again, r.account = true, "" })
		}},

		{checkNumbers, "got in", func(f *facts) { f.incidents = []Finding{{checkNumbers, "got in"}} }},

		{checkCopies, "COPY lacks report b4", func(f *facts) { f.drop(copyView, 3) }},
		{checkCopies, "COPY lacks trade 2 of order o", func(f *facts) { f.drop(copyView, 4) }},
		{checkCopies, "report b2 of order b has other contents", func(f *facts) { f.at(copyView, 1).account = "" }},
		{checkCopies, "trade 2 is 6 ABC", func(f *facts) { f.at(copyView, 4).lastQty++ }},
		{checkCopies, "a copy too many of the buyer's", func(f *facts) {
			f.repeat(copyView, 1, func(r *report) { r.execID = "b9" })
		}},
		{checkCopies, "a copy too many of the seller's", func(f *facts) { // that of another firm
			f.repeat(copyView, 1, func(r *report) { r.execID, r.side = "s2", sell })
		}},

		{checkFeed, "trade 2 (5 ABC at 10.00) is not in the feed", func(f *facts) { f.feed[0].trades = f.feed[0].trades[:1] }},
		{checkFeed, "trade 1 is in the feed twice", func(f *facts) { f.feed[1].trades = f.feed[0].trades[:1] }},
		{checkFeed, "no message of session D2", func(f *facts) { f.feed[1].messages = 0 }},
		{checkFeed, "has 0 shares, the clients have 7", func(f *facts) { f.book = nil }},
		{checkFeed, "has 5 shares, the clients have 0", func(f *facts) { f.book[level{"ABC", buy, 1}] = 5 }},

		{checkREST, "the volume of 30 days is 5", func(f *facts) { f.figures[0].volume30Days = 5 }},
		{checkREST, "candles have a volume of 0", func(f *facts) { f.figures[0].candleVolume = 0 }},
		{checkREST, "the last price is 0.00", func(f *facts) { f.figures[0].lastPrice = 0 }},
		{checkREST, "recent trades", func(f *facts) { slices.Reverse(f.figures[0].recent) }},

		{checkExport, "not in the export of replica 2", func(f *facts) { f.exports[1].rows = f.exports[1].rows[1:] }},
		{checkExport, "in the export of replica 1 twice", func(f *facts) { f.exports[0].rows[1] = f.exports[0].rows[0] }},
		{checkExport, "trade 1 is 10 DEF", func(f *facts) { f.exports[1].rows[0].symbol = "DEF" }},
		{checkExport, "is of session D2", func(f *facts) { f.exports[0].rows[0].session = "D2" }},
		{checkExport, "unknown session", func(f *facts) { f.exports[0].rows[0].session = "" }},
		{checkExport, "the buyer of trade 1", func(f *facts) { f.exports[0].rows[0].buyer.account = "" }},
		{checkExport, "the seller of trade 1", func(f *facts) { f.exports[0].rows[0].seller.orderID++ }},
		{checkExport, "the seller of trade 2", func(f *facts) { f.exports[0].rows[1].seller.firm = "BETA" }},

		// judge_money_test.go has the cases of its own judge.
		{checkLedger, "lacks", func(f *facts) { f.incidents = []Finding{{checkLedger, "lacks"}} }},

		{checkReplicas, "the replicas count 3 trades", func(f *facts) { f.counted++ }},
	}
	planted := map[string]bool{}
	for _, c := range cases {
		f := agreeing()
		c.plant(f)
		planted[c.check] = true
		if !slices.ContainsFunc(f.verdict(), func(got Finding) bool {
			return got.Check == c.check && strings.Contains(got.Text, c.text)
		}) {
			t.Errorf("%s: %q is not among %v", c.check, c.text, f.verdict())
		}
	}
	for _, c := range checks {
		if !planted[c.Name] {
			t.Errorf("no case for the check %s", c.Name)
		}
	}
}

func TestTheReportShowsTheVerdict(t *testing.T) {
	printed := func(f *facts, stock ...Stock) (verdict, text string) {
		r := Report{Days: make([]Day, 2), Clients: make([]Client, len(f.views)), Stock: stock}
		var out bytes.Buffer
		r.judge(f)
		r.Print(&out)
		return r.Verdict, out.String()
	}
	if verdict, text := printed(agreeing()); verdict != Passed || !strings.Contains(text, "none took part") {
		t.Errorf("%s:\n%s", verdict, text)
	}
	f := agreeing()
	f.figures[0] = figures{replica: 1, symbol: "ABC"}
	verdict, text := printed(f, Stock{Name: "quickfixgo"})
	for _, want := range []string{"clients: quickfixgo", "FAIL  REST", "the volume of 30 days is 0", "and 1 more"} {
		if verdict != Disagrees || !strings.Contains(text, want) {
			t.Errorf("%s, without %q:\n%s", verdict, want, text)
		}
	}
}

func TestTheWeekBeginsOnALaterWednesday(t *testing.T) {
	for hours := range 24 * 8 {
		now := time.Date(2027, 3, 9, hours, 0, 0, 0, time.UTC)
		if first := nextWednesday(now); first.Weekday() != time.Wednesday || first.Hour() != 0 || !first.After(now) {
			t.Errorf("%v: %v", now, first)
		}
	}
}
