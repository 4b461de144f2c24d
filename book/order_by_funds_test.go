package book

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

// storyWithFee returns a market with a taker fee, in which values and fees have the same unit.
func storyWithFee(t *testing.T, version int, rate int32) webStory {
	s := newWebStoryUnder(t, version)
	s.propose(exempt("FIRM"))
	s.propose(Transfer{ID: "in", Participant: "OTHER", Currency: "ABC", Amount: "1000000", MarketCurrency: "USD"})
	wantEqual(t, NoReason, s.propose(InstrumentFees{"ABC", FeeRates{Taker: rate}, "OTHER", "USD"}))
	return s
}

func buyFor(funds int64) Command {
	c := webLimit("w", Buy, 0, 0)
	c.Type, c.TIF = MarketOrder, ImmediateOrCancel
	c.SetFunds(uint64(funds))
	return c
}

// The funds pay exactly for all offers and their fee. A long iceberg takes several commands.
func TestABuyForAnAmountCostsNoMore(t *testing.T) {
	exceeded := map[int]int{}
	for seed := range uint64(12) {
		for _, version := range []int{15, NewestVersion} {
			r := rand.New(rand.NewPCG(seed, 1))
			rate, lots, price := 1+r.Int64N(MaxFeeRate), oneOf[int64](r, 10, 700), 1+r.Int64N(2000)
			s := storyWithFee(t, version, int32(rate))
			value := lots * price * 100
			funds := value + (value*rate+999_999)/1_000_000
			order := buyFor(funds)
			if seed%2 == 1 {
				order.Type, order.StopPrice, order.Qty = Stop, price, lots
			}
			s.play(fmt.Sprintf("B enter b sell %d@%d show=1", lots+1, price))
			s.apply(order)
			s.play(fmt.Sprint("A enter trigger buy 1@", price))
			s.restart()
			for s.m.Unfinished() != 0 {
				s.apply(Command{Kind: Tick})
			}
			o := s.order("w")
			if o.Cum != lots || o.Value+o.Fee < funds {
				t.Errorf("seed %d, version %d: %+v, want %d lots for all the funds", seed, version, o, lots)
			}
			if o.Value+o.Fee > funds {
				exceeded[version]++
			}
		}
	}
	if exceeded[15] == 0 || exceeded[NewestVersion] != 0 {
		t.Errorf("orders that cost more than their funds, by cluster version: %v", exceeded)
	}
}

func TestFundsThatLackTheFeeBuyNothingAtTheLowestPrice(t *testing.T) {
	for version, lots := range map[int]int64{15: 1, NewestVersion: 0} {
		s := storyWithFee(t, version, 2500)
		order := buyFor(100)
		order.Type, order.StopPrice, order.Qty = Stop, 1, 1
		s.apply(order)
		s.play("B enter b sell 2@1; A enter trigger buy 1@1")
		wantEqual(t, lots, s.order("w").Cum)
	}
}

func TestACorrectionKeepsTheFeesWithinTheFunds(t *testing.T) {
	// At 10.01 and 10.02, the shares cost 20.03. The fee is 0.0501, or 0.0502 with two roundings.
	for funds, want := range map[int64]Reason{20_0801: BeyondOrderLimit, 20_0802: NoReason} {
		s := storyWithFee(t, NewestVersion, 2500)
		s.play("B enter a sell 1@1001; B enter b sell 1@1001")
		s.apply(buyFor(funds))
		wantEqual(t, want, s.propose(TradeCancel{Match: 2, Price: 10_0200}))
	}
}
