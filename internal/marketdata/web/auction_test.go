package web

import (
	"strings"
	"testing"

	"exchange/book"
)

func TestASubscriberOfAuctionsLearnsThePresentCall(t *testing.T) {
	v := openWebVenue(t)
	v.apply(book.Command{Kind: book.SetPhase, Instrument: 1, Code: byte(book.PhaseOpeningCall)})
	v.order(book.Buy, 50, 1003)
	v.order(book.Sell, 30, 1000)
	v.apply(book.Command{Kind: book.CallTimer, Instrument: 1})
	r := v.replica(nil)
	c := r.dial()
	c.say(`{"type":"subscribe","product_ids":["ABC-USD"],"channels":["matches","auctionfeed"]}`)
	const indicated = `"phase":"opening_call","auction_state":"collection","open_price":"10.03","open_size":"30"`
	if m := c.expect("subscriptions", "auction")[1]; !strings.Contains(m.text, indicated) {
		t.Errorf("the channel begins with %s", m.text)
	}
	v.apply(book.Command{Kind: book.SetPhase, Instrument: 1, Code: byte(book.PhaseContinuous)})
	v.apply(book.Command{Kind: book.SetPhase, Instrument: 1, Code: byte(book.PhaseClosed)})
	r.news()
	all := c.expect("match", "auction", "auction")
	if !strings.Contains(all[1].text, `"phase":"continuous","auction_state":"complete"`) ||
		!strings.Contains(all[2].text, `"phase":"closed"`) {
		t.Errorf("the call is followed by %v", all)
	}
}
