package replica

import "testing"

func TestKeepAwake(t *testing.T) {
	w, now := KeepAwake{}, int64(1_000_000_000)
	orders := func(n int, gap int64) {
		for range n {
			now += gap
			w.Received(now)
		}
	}
	orders(100, SpinFor+1)
	if w.keeps {
		t.Error("orders that the loop has rested between keep the processors awake")
	}
	orders(keepAwakeAfter-2, 20_000)
	// The last order of the previous call also counts. So there were keepAwakeAfter-1 orders in
	// quick succession, which is one too few to keep the processors awake.
	if w.keeps {
		t.Error("a few orders keep them awake")
	}
	orders(1, 20_000)
	if !w.keeps {
		t.Errorf("%d orders one after another do not keep them awake", keepAwakeAfter)
	}
	w.Tend(now + keepAwakeFor)
	if !w.keeps {
		t.Error("they may sleep again at once")
	}
	orders(1, keepAwakeFor)
	if !w.keeps {
		t.Error("they may sleep though another order has come")
	}
	w.Tend(now + keepAwakeFor + 1)
	if w.keeps {
		t.Error("they never may sleep again")
	}
	now += 2 * keepAwakeFor
	orders(keepAwakeAfter-1, 20_000)
	if w.keeps {
		t.Error("a few orders keep them awake the second time")
	}
}
