package ouch

import (
	"strings"
	"testing"
)

func TestEveryRequestCountsAgainstTheRate(t *testing.T) {
	v := newVenue(t, "alice")
	account := v.accounts["alice"]
	account.MaxRate = 3
	v.accounts["alice"] = account
	a := newClient(v, "alice", 1)
	a.connect()
	a.talk()
	for range 3 {
		a.send(Request{Type: CancelOrder, UserRefNum: 99})
	}
	a.send(order('B', 1, 100))
	a.talk()
	if s := a.heard(); !strings.Contains(s, "J 1 0x29") {
		t.Errorf("behind three cancels an order gets\n%s", s)
	}
}

func TestRequestsWithoutARejectHaveAnAllowance(t *testing.T) {
	a := Acceptor{state: stateActive, account: Account{MaxRate: 3}}
	passed := 0
	const excessAtOnce, excessSeconds = 10_000, 60
	for ; a.state == stateActive && passed < 2*excessAtOnce; passed++ {
		a.countOtherRequest(0)
	}
	if want := 3 + excessAtOnce + 3*excessSeconds + 1; passed != want || a.reason != errTooManyMessages.Error() {
		t.Errorf("the connection ends with request %d, want %d: %s", passed, want, a.reason)
	}
}
