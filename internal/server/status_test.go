package server

import (
	"fmt"
	"slices"
	"testing"

	"exchange/book"
	"exchange/internal/replicaapi"
)

// wokenLoop is a loop that calls a function when it is woken.
type wokenLoop struct {
	loop
	turn func()
}

func (l wokenLoop) Wake() { l.turn() }

func TestFreshStatus(t *testing.T) {
	r, stands := new(Replica), false
	r.status.Store(&replicaapi.Status{Resting: 0})
	r.loop = wokenLoop{turn: func() {
		if !stands && r.statusWanted.Swap(false) {
			r.status.Store(&replicaapi.Status{Resting: 1})
		}
	}}
	if s := r.freshStatus(); s.Resting != 1 {
		t.Error("the status is from before the question")
	}
	stands = true
	if r.freshStatus().Resting != 1 {
		t.Error("a loop that stands still has lost its last status")
	}
}

func TestOnlyChangedAmountsAreFormatted(t *testing.T) {
	one, _ := book.ParseAmount("1")
	var supplies []book.Supply
	for n := range 1000 {
		supplies = append(supplies, book.Supply{Currency: fmt.Sprint("S", n), Unfunded: book.Amount{}.Sub(one)})
	}
	var c countedCustomers
	c.setUnbacked(supplies)
	published := c.unbacked
	allocations := testing.AllocsPerRun(1, func() {
		supplies = slices.Clone(supplies)
		supplies[7].Unfunded = supplies[7].Unfunded.Sub(one)
		c.setUnbacked(supplies)
	})
	if allocations > 100 || c.unbacked[7].Amount != "3" || c.unbacked[8] != published[8] || published[7].Amount != "1" {
		t.Errorf("%v allocations have made %v of %v", allocations, c.unbacked[7:9], published[7:9])
	}
}

func TestAFreshStatusCountsPhasesOnlyAfterAPossibleChange(t *testing.T) {
	m := book.InitialMarket(book.Limits{Orders: 8, ClientIDs: 8, PriceNodes: 100, Instruments: 1, Participants: 1, Sessions: 1})
	m.Apply(&book.Command{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour(), ClientID: book.MakeClientID("DAY1")}, nil)
	var c countedPhases
	counts := func(commands ...book.Command) bool {
		for _, cmd := range commands {
			c.follow(m, &cmd, m.Apply(&cmd, nil))
		}
		now := c.at + 1
		c.update(m, now, true)
		return c.at == now
	}
	tick := book.Command{Kind: book.Tick}
	signUp, _ := m.AppendRecord(nil, book.ParticipantChange{ParticipantSpec: book.ParticipantSpec{Name: "ANN"}}, 0)
	got := []bool{
		counts(book.Command{Kind: book.ListInstrument, ClientID: book.MakeClientID("ABC"), Price: 100, Qty: 1}),
		counts(tick), counts(signUp...),
		counts(book.Command{Kind: book.TradingAction, Instrument: 1, Code: book.StateHalted}, tick),
	}
	if !slices.Equal(got, []bool{true, false, false, true}) || c.Instruments["halted"] != 1 {
		t.Errorf("counted: %v, with the result %v", got, c.Instruments)
	}
}
