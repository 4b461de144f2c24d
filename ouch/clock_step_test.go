package ouch

import (
	"strings"
	"testing"
)

func TestAStepOfTheClockHarmsNoConnection(t *testing.T) {
	for _, by := range []int64{7200 * second, -7200 * second} {
		v := newVenue(t, "alice")
		account := v.accounts["alice"]
		account.MaxRate = 3
		v.accounts["alice"] = account
		a := newClient(v, "alice", 1)
		a.connect()
		a.talk()
		a.send(order('B', 1, 100))
		a.talk()

		v.now += by
		a.l.a.ClockStepped(by)
		a.l.a.Tick(v.now)
		for range 3 {
			a.send(order('B', 1, 100))
		}
		a.talk()
		heard := a.heard()
		if strings.Count(heard, " A ") != 3 || strings.Count(heard, " J ") != 1 {
			t.Errorf("after a step of %d s, the limit of 3 orders gives\n%s", by/second, heard)
		}
	}
}
