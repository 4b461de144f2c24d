package export

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"exchange/book"
	"exchange/consensus/journal"
	"exchange/internal/export/table"
	"exchange/internal/ledger"
	"exchange/internal/records"
)

// withFees has two days. FIRM1 has funds and FIRM2 trades on credit; FIRM3 gets the fees.
func withFees(t *testing.T) *venue {
	v := newVenue(t, t.TempDir())
	v.record(book.InstrumentFees{Name: "ABC", FeeRates: book.FeeRates{Maker: 1000, Taker: 2500}, FeesTo: "FIRM3",
		MarketCurrency: "USD"})
	v.record(book.ParticipantTerms{Name: "FIRM2", AccountTerms: book.AccountTerms{WithoutCover: true}})
	v.record(book.Transfer{ID: "wire", Participant: "FIRM1", Currency: "USD", Amount: "1000", MarketCurrency: "USD"})
	trade := func(id string) {
		v.send(bob, order(name("b"+id), book.Sell, abc, 10, 2000, book.Day))
		v.send(alice, order(name("a"+id), book.Buy, abc, 10, 2000, book.Day))
	}
	trade("1")
	v.newDay("DAY2")
	trade("2")
	v.record(book.TradeCancel{Match: 2})
	v.record(book.Transfer{ID: "move", Participant: "FIRM1", To: "FIRM3", Withdraw: true, Currency: "USD",
		Amount: "9.5"})
	v.close()
	return v
}

func TestAStatementBeginsWithTheOpeningBalances(t *testing.T) {
	v := withFees(t)
	var out bytes.Buffer
	sums, err := v.query(Selection{Day: "DAY2", Participant: "FIRM1"}).WriteLedger(t.Context(), table.CSV, &out)
	must(t, err)
	expect(t, pick(t, &out, "kind currency amount balance reference counterparty"), `
opening ABC 0.00 10.00 - -
opening USD 0.00 799.50 - -
trade ABC 10.00 20.00 2 -
trade USD -200.00 599.50 2 -
fee USD -0.50 599.00 2 -
fee USD 0.50 599.50 2 -
trade cancel USD 200.00 799.50 2 -
trade cancel ABC -10.00 10.00 2 -
transfer USD -9.50 790.00 move FIRM3`)
	expect(t, fmt.Sprint(sums.Currencies), "map[ABC:0 USD:-9.5]")
	got, _ := v.trades(Selection{Day: "all"}, "event currency buy_fee sell_fee")
	expect(t, got, "trade USD 0.50 0.20\ntrade USD 0.50 0.20\ncancel USD -0.50 -0.20")
}

// The second deposit has a wrong time, so the statement of the right date leaves it out.
func TestAStatementOpensAgainAfterTheTimeWasSetBack(t *testing.T) {
	v := newVenue(t, t.TempDir())
	deposit := func(amount string) {
		v.record(book.Transfer{ID: amount, Participant: "FIRM1", Currency: "USD", Amount: amount, MarketCurrency: "USD"})
	}
	deposit("1")
	v.now = v.now.Add(48 * time.Hour)
	deposit("2")
	v.now = v.now.Add(-48 * time.Hour)
	v.decide(book.SetTime())
	deposit("4")
	var out bytes.Buffer
	q := v.query(Selection{To: v.now.Add(time.Hour).Format(time.RFC3339), Participant: "FIRM1"})
	_, err := q.WriteLedger(t.Context(), table.CSV, &out)
	must(t, err)
	expect(t, pick(t, &out, "kind amount balance"), `
deposit 1.00 1.00
opening 0.00 3.00
deposit 4.00 7.00`)
}

// ledgerReader runs a reader on the closed journal, with a folder of its own for its files.
func (v *venue) ledgerReader() *ledger.Reader {
	v.close()
	reader := ledger.NewReader(&ledger.Source{JournalDir: v.t.TempDir(),
		Open: func() (*records.Reader, error) {
			return records.Open([]string{v.dir}, records.Options{Limits: &testLimits})
		},
		Journal: func(uint64) (*journal.Reader, error) { return nil, journal.ErrPruned },
		Lasting: func() uint64 { return v.at.Index },
		Needed:  func() bool { return true },
		Warn:    func(err error) { v.t.Error(err) },
	})
	var running sync.WaitGroup
	running.Go(func() { reader.Run(v.t.Context()) })
	v.t.Cleanup(running.Wait)
	return reader
}

// A market that was restored remembers no rows, so the reader finds them in the records.
func TestTheReaderPagesThroughEarlierDays(t *testing.T) {
	v := withFees(t)
	restored, err := book.RestoreMarket(testLimits, v.market.AppendSnapshot(nil))
	must(t, err)
	for _, m := range []*book.Market{v.market, restored} {
		reader, look := v.ledgerReader(), func(f func(*book.Market)) error {
			f(m)
			return nil
		}
		all := func(q ledger.Query) string {
			var balances []string
			for q.Participant, q.Currency, q.Limit = "FIRM1", "USD", 2; ; {
				page, err := reader.List(look, q)
				must(t, err)
				if len(page.Rows) == 0 {
					return strings.Join(balances, " ") + page.Missing
				}
				for _, r := range page.Rows {
					balances, q.High = append(balances, r.Balance.String()), r.ID()
				}
			}
		}
		expect(t, all(ledger.Query{}), "790 799.5 599.5 599 599.5 799.5 800 1000")
		expect(t, all(ledger.Query{Transfers: true}), "790 1000")
		expect(t, all(ledger.Query{Transfers: true, Kind: book.LedgerTransfer, Sign: -1}), "790")
	}
	without, look := ledger.NewReader(nil), func(f func(*book.Market)) error {
		f(restored)
		return nil
	}
	page, err := without.List(look, ledger.Query{Limit: 1})
	must(t, err)
	_, named, _ := strings.Cut(page.Missing, "the rows are complete from ")
	from, err := time.Parse(time.RFC3339Nano, named)
	if err != nil || from.UnixNano() <= restored.Time() {
		t.Fatalf("a reader without records says %q", page.Missing)
	}
	page, err = without.List(look, ledger.Query{Limit: 1, From: from.UnixNano()})
	must(t, err)
	expect(t, page.Missing, "")
}

// Two takeovers lie between three deposits, and the lost sites have gone on from the first two.
func TestLedgerIDsJumpAtATakeOver(t *testing.T) {
	v := newVenue(t, t.TempDir())
	var jumps []ledger.Jump
	var lost []ledger.ID
	for i, amount := range []string{"1", "2", "3"} {
		if i > 0 {
			lost = append(lost, ledger.ID{Index: v.market.Index() + ledger.Skipped(v.market) + 1000, Part: 1})
			v.decide(book.AsTakeOver(book.Command{Kind: book.Tick, Code: book.NewHistory, InSeq: uint64(v.now.UnixNano())}))
			jumps = append(jumps, ledger.Jump{First: v.market.Index(), Skipped: ledger.Skipped(v.market)})
		}
		v.record(book.Transfer{ID: amount, Participant: "FIRM1", Currency: "USD", Amount: amount, MarketCurrency: "USD"})
	}
	v.close()
	var out bytes.Buffer
	_, err := v.query(Selection{Day: "all", Participant: "FIRM1"}).WriteLedger(t.Context(), table.CSV, &out)
	must(t, err)
	exported := slices.DeleteFunc(strings.Fields(pick(t, &out, "id")), func(id string) bool { return id == "-" })
	restored, err := book.RestoreMarket(testLimits, v.market.AppendSnapshot(nil))
	must(t, err)
	for _, m := range []*book.Market{v.market, restored} {
		reader := v.ledgerReader()
		reader.Jumps = func() []ledger.Jump { return jumps }
		between := func(low, high ledger.ID) (amounts string, ids []ledger.ID) {
			page, err := reader.List(func(f func(*book.Market)) error {
				f(m)
				return nil
			},
				ledger.Query{Participant: "FIRM1", Low: low, High: high, Limit: 9})
			must(t, err)
			for _, r := range slices.Backward(page.Rows) {
				amounts, ids = amounts+r.Amount.String(), append(ids, r.ID())
			}
			return amounts, ids
		}
		var none ledger.ID
		_, ids := between(none, none)
		expect(t, fmt.Sprint(ids), fmt.Sprint(exported))
		if len(ids) != 3 || ids[0].Index >= jumps[0].First || ids[1].Index <= lost[0].Index || ids[2].Index <= lost[1].Index {
			t.Fatalf("the rows have the ids %v, and the lost ones %v", ids, lost)
		}
		for _, c := range []struct {
			cursor       ledger.ID
			older, newer string
		}{{ids[0], "", "23"}, {lost[0], "1", "23"}, {ids[1], "1", "3"}, {lost[1], "12", "3"}, {ids[2], "12", ""}} {
			older, _ := between(none, c.cursor)
			newer, _ := between(c.cursor, none)
			expect(t, older+"|"+newer, c.older+"|"+c.newer)
		}
	}
}

func TestAStatementHasNoRowsOfAnEarlierHolderOfTheName(t *testing.T) {
	v := newVenue(t, t.TempDir())
	for _, amount := range []string{"5", "7"} {
		ann := book.ParticipantSpec{Name: "ANN"}
		v.record(book.ParticipantChange{ParticipantSpec: ann, Op: book.OpAdd})
		v.record(book.Transfer{ID: "in" + amount, Participant: "ANN", Currency: "USD", Amount: amount, MarketCurrency: "USD"})
		v.record(book.Transfer{ID: "out" + amount, Participant: "ANN", Currency: "USD", Amount: amount, Withdraw: true})
		v.record(book.ParticipantChange{ParticipantSpec: ann, Op: book.OpRemove})
	}
	var out bytes.Buffer
	sums, err := v.query(Selection{Day: "all", Participant: "ANN"}).WriteLedger(t.Context(), table.CSV, &out)
	must(t, err)
	expect(t, fmt.Sprint(strings.Fields(pick(t, &out, "amount")), sums.Namesake), "[7.00 -7.00] true")
}
