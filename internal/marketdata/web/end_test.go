package web

import "testing"

// The feed session ends right after many trades. A live subscriber that has read nothing yet must
// get all trades, and the last messages of the channels "level2_batch" and "ticker_batch". A
// subscriber whose replay is in progress must get all trades too. For both, the end of the session
// must come last.
func TestTheEndOfASessionComesLast(t *testing.T) {
	const trades = 2000
	v := openWebVenue(t)
	r := v.replica(nil)
	live, replaying := r.dial(), r.dial()
	live.say(`{"type":"subscribe","product_ids":["ABC-USD"],"channels":["matches","level2_batch","ticker_batch"]}`)
	live.expect("subscriptions", "snapshot")
	v.trade(trades)
	r.news()
	replaying.say(`{"type":"subscribe","product_ids":["ABC-USD"],"channels":["matches"],"from_sequence":0}`)
	replaying.expect("subscriptions")
	v.trade(trades)
	r.news()
	go r.feed.endSession()
	for _, c := range []*wsClient{live, replaying} {
		count, last := map[string]int{}, map[string]uint64{}
		m, err := c.receive()
		for ; err == nil && m.Type != "error"; m, err = c.receive() {
			count[m.Type]++
			last[m.Type] = m.Sequence
		}
		if m.Message != sessionOver || count["match"] != trades {
			t.Errorf("%d of %d matches, and then %q (%v)", count["match"], trades, m.text, err)
		}
		if c == live && (last["ticker"] != last["match"] || last["l2update"] < last["match"]) {
			t.Errorf("the last sequence numbers are %v", last)
		}
	}
}
