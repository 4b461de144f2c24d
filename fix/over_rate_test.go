package fix

import (
	"strings"
	"testing"

	"exchange/book"
)

func TestAReductionAboveTheRateKeepsItsClOrdIDOnTheNextDay(t *testing.T) {
	d := newDays(t)
	v := d.logon(owner, 1).bid("a")
	// The acceptor has this state if a message within the rate has followed a reduction above the
	// rate, and the reduction is still unanswered.
	reduction := book.Command{Kind: book.Replace, Protocol: book.FIX, Session: owner,
		Epoch: v.acceptor.epoch, Instrument: 1, Side: book.Buy, Price: 1000, Qty: 5,
		ClientID: book.MakeClientID("b"), OrigID: book.MakeClientID("a")}
	v.acceptor.overRate.keepTarget(&reduction)
	d.apply(reduction)
	d.settle()
	v.gets("35=A", "150=0", "150=5|11=b")
	d.newDay(0)
	v.bid("a").read()
	v.send("F", "11=c|41=b|55=ABC|54=1|60=<now>").gets("150=4|41=b|38=5")
}

func TestAFloodOfCancelsHasABoundAndSparesTheMassCancel(t *testing.T) {
	a := &Acceptor{session: SessionConfig{MessagesPerSecond: 10}}
	passes := func(msgType string) bool {
		var m Message
		m.salvage([]byte(strings.ReplaceAll("8=FIX.4.4|9=5|35="+msgType+"|10=000|", "|", "\x01")))
		return a.mayLowerRisk(1, &inbound{m: &m})
	}
	passed := 0
	for passed < 20_000 && passes("F") {
		passed++
	}
	if passed != 10_600 || !passes("q") || passes("D") {
		t.Errorf("%d cancels pass, want 10,600, and then a mass cancel but no order", passed)
	}
}
