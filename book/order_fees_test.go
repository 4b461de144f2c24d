package book

import (
	"fmt"
	"math/big"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"exchange/internal/testnet"
)

// feesRecord parses a line of a test script about fees or required buying power, and returns its
// Record. It returns nil for any other line. Rates are in millionths, and "-" as a participant's
// rate means that the instrument's rate applies.
func (s *story) feesRecord(words []string) Record {
	rate := func(word string) int32 {
		n, err := strconv.ParseInt(word, 10, 32)
		if err != nil && word != "-" {
			s.t.Fatalf("%q: %v", words, err)
		}
		return int32(n)
	}
	switch {
	case words[0] == "fees" && len(words) == 5:
		return InstrumentFees{words[1], FeeRates{rate(words[2]), rate(words[3])}, words[4], "USD"}
	case words[0] == "no-fees" && len(words) == 2:
		return InstrumentFees{Name: words[1]}
	case words[0] == "rates" && len(words) == 4:
		return ParticipantTerms{words[1], AccountTerms{FeeRates{rate(words[2]), rate(words[3])}, words[2] != "-",
			words[3] != "-", false, false, false}}
	case words[0] == "exempt" && len(words) == 2:
		return exempt(words[1])
	case words[0] == "no-terms" && len(words) == 2:
		return ParticipantTerms{Name: words[1]}
	case words[0] == "omnibus" && len(words) == 2:
		return omnibus(words[1], true)
	case words[0] == "cover" && len(words) == 2:
		return CoverRule{words[1] == "on"}
	}
	return nil
}

func exempt(participant string) Record {
	return ParticipantTerms{participant, AccountTerms{WithoutCover: true}}
}

func (s *story) ledgerRows() (out string) {
	rows, _ := AccountsOf(s.m).NewestRows(0, false)
	for _, r := range slices.Backward(slices.Collect(rows)) {
		out += fmt.Sprintf("%s %v %s -> %v: %v %s\n", s.m.Participant(r.Participant), r.Amount, r.Currency, r.Balance,
			r.Kind,
			map[bool]string{true: r.TransferID, false: fmt.Sprint(r.Match)}[r.Match == 0])
	}
	return out
}

// roundedFee computes the same fee as units.fee, but independently, with big.Rat.
func roundedFee(value *big.Rat, rate int32, d Decimals) *big.Rat {
	unit := decimal(d.Fee())
	less := new(big.Rat).Quo(new(big.Rat).Mul(value, big.NewRat(-int64(rate), 1e6)), unit)
	units := new(big.Int).Div(less.Num(), less.Denom()) // Div rounds the negated fee down, which rounds the fee up.
	return unit.Mul(unit, new(big.Rat).SetInt(units.Neg(units)))
}

func TestFeesAreRoundedOnceInTheVenuesFavour(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		u := units{1 + r.Int64N(50), 1 + r.Int64N(50), MakeDecimals(r.IntN(17)+MinDecimals, r.IntN(15)+MinDecimals)}
		u.decimals = u.decimals.WithFee(oneOf(r, 0, maxFeeDecimals))
		sum, rate := r.Int64N(1<<(1+r.IntN(50))), r.Int32N(2*MaxFeeRate+1)-MaxFeeRate
		value := decimal(u.decimals.Value(), sum, u.tick, u.lot)
		got, want := u.fee(uint64(sum), rate), roundedFee(value, rate, u.decimals)
		if exactly(u.value(uint64(sum))).Cmp(value) != 0 ||
			max(got, -got) < maxFee && exactly(u.feeAmount(got)).Cmp(want) != 0 {
			t.Fatalf("%+v: %d at %d is %v with a fee of %v, want %v", u, sum, rate, u.value(uint64(sum)),
				u.feeAmount(got), want)
		}
	}
}

// auditor rebuilds all balances from the ledger's rows, and compares the fees of rows and reports.
type auditor struct {
	*venueFlow
	balances map[string]Amount
	charged  map[[2]uint64]int64 // the key is the match number and the side
	kinds    map[LedgerKind]int
	rebates  int
}

func (a *auditor) follow(events []Event) {
	var reported, booked Amount
	for t := range TradesIn(events) {
		for _, e := range []*Event{t.First, t.Second} {
			key, sign := [2]uint64{e.Match, uint64(e.Side)}, int64(1)
			if e.Kind == TradeCancelled {
				sign = -1
				if a.charged[key] != e.Fee {
					a.t.Fatalf("%s: %d were charged", brief(*e), a.charged[key])
				}
			}
			a.charged[key] = e.Fee
			if e.Fee < 0 {
				a.rebates++
			}
			reported = reported.Add(a.m.ref.units(e.Instrument).feeAmount(sign * e.Fee))
		}
	}
	for row := range AccountsOf(a.m).Rows() {
		key := fmt.Sprint(row.Participant, row.Currency)
		a.balances[key] = a.balances[key].Add(row.Amount)
		if a.balances[key] != row.Balance {
			a.t.Fatalf("%+v: the rows before it give %v", row, a.balances[key])
		}
		a.kinds[row.Kind]++
		if row.Kind == LedgerFee && row.OrderID == 0 {
			booked = booked.Add(row.Amount)
		}
	}
	if reported != booked {
		a.t.Fatalf("command %d: fees of %v are reported, and the payee gets %v", a.m.Index(), reported, booked)
	}
	for n := uint16(1); int(n) <= a.m.NumParticipants(); n++ {
		for _, b := range a.m.ledger.accounts[n].balances {
			if want := a.balances[fmt.Sprint(n, b.Currency)]; b.Total != want {
				a.t.Fatalf("command %d: participant %d has %v, and its rows give %v", a.m.Index(), n, b, want)
			}
		}
	}
}

// This test applies random commands while the fees change. It also checks the invariants of funds
// after each command, and compares the market with a copy that is restored from a snapshot.
func TestRowsExplainEveryBalanceWhileFeesChange(t *testing.T) {
	if !testnet.Long {
		t.Skip("it takes seconds, and runs with the tag long")
	}
	kinds, rebates := map[LedgerKind]int{}, 0
	for seed := range uint64(8) {
		r, a := rand.New(rand.NewPCG(seed, 16)),
			&auditor{balances: map[string]Amount{}, charged: map[[2]uint64]int64{}, kinds: kinds}
		rate := func() int { return oneOf(r, 0, 1000, 2500, 33_333, MaxFeeRate, -20_000) }
		version := []int{IsolationVersion, NewestVersion}[seed/4]
		playVenueFlowWith(t, version, seed, 1000, 3, false, func(f *venueFlow, step int) {
			switch k := r.IntN(100); {
			case step == 0:
				a.venueFlow, f.applied = f, a.follow
				for _, line := range []string{"participant HOUSE", "exempt OTHER", "deposit a FIRM 0.3 USD", "deposit b FIRM 30 ABC"} {
					f.line(line)
				}
			case k < 3 || step == 1:
				f.line(fmt.Sprint("fees ABC ", rate(), " ", rate(), " ", []string{"HOUSE", "FIRM"}[seed%2]))
			case k < 4:
				f.line(fmt.Sprint("rates ", oneOf(r, "FIRM", "OTHER"), " ", rate(), " -"))
			case k < 6:
				f.line(fmt.Sprintf("transfer m%d %s 0.0%d USD", step, oneOf(r, "FIRM OTHER", "HOUSE FIRM"),
					1+r.IntN(9)))
			case k < 16:
				f.line(randomTransfer(r, step))
			}
		})
		rebates += a.rebates
	}
	if len(kinds) != int(LedgerTradeCancel) || rebates == 0 {
		t.Errorf("the flows had the rows %v, and %d rebates", kinds, rebates)
	}
}

func TestTheNewestRowsSayWhereTheyEnd(t *testing.T) {
	var n newestRows
	for index := uint64(1); index <= 2*keptRows; index++ {
		n.begin(index, 0)
		if row := n.add(); index == 7 {
			row.Participant, row.TransferID = 1, "wire"
		} else {
			row.Participant = 2
		}
	}
	for _, c := range []struct {
		participant uint16
		transfers   bool
		after, rows int
	}{{1, false, 7, 0}, {2, true, 0, 0}, {0, true, 7, 0}, {3, false, 0, 0},
		{2, false, keptRows - rowsInChunk, keptRows + rowsInChunk}} {
		if rows, after := n.newest(c.participant, c.transfers); int(after) != c.after ||
			len(slices.Collect(rows)) != c.rows {
			t.Errorf("%+v: %d rows behind %d", c, len(slices.Collect(rows)), after)
		}
	}
}

func TestNoOrderTradesBeyondTheLargestFee(t *testing.T) {
	const coin = "add instrument XYZ tick=1 decimals=-3 fee_decimals=8; " +
		"participant HOUSE; fees XYZ 0 10000 HOUSE; rates OTHER 0 0; "
	rejected, cancelled := fmt.Sprint(Rejected, ": ", AboveMaxValue), fmt.Sprint(Cancelled, ": ", AboveMaxValue)
	for _, test := range []struct {
		lines, want string
		fees        int64
	}{
		{"sell 2000@1000000 XYZ; x buy 1000@1000000 XYZ", "1000@1000000", 1e18},
		{"sell 2000@1000000 XYZ; x buy 1001@1000000 XYZ", rejected, 0},
		{"rates FIRM -10000 0; x sell 1001@1000000 XYZ", rejected, 0},
		{"buy 2000@1000000 XYZ hidden; x sell 2000@1 XYZ", "999@1000000, " + cancelled, 999e15},
		{"rules XYZ max_value=10000000; x buy 2@1 XYZ", rejected, 0},
		{"no-fees XYZ; sell 2000@1000000 XYZ; x buy 2000@1000000 XYZ", "2000@1000000", 0},
	} {
		c := &cell{story: venueStoryFor(t, 64, 3)}
		c.playLines(coin + test.lines)
		var fees int64
		for _, e := range c.events {
			if e.Kind == Filled {
				fees += e.Fee
			}
		}
		if got := c.fills(); got != test.want || fees != test.fees {
			t.Errorf("%s: %s with fees of %d, want %s with %d", test.lines, got, fees, test.want, test.fees)
		}
	}
}
