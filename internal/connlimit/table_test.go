package connlimit

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
)

// clients enter a table, and note which of them it closes.
type clients struct {
	*Table
	closed []string
}

func (c *clients) enter(name string, host byte) *Slot {
	return c.Enter(netip.AddrFrom4([4]byte{192, 0, 2, host}), func() { c.closed = append(c.closed, name) })
}

func (c *clients) expect(t *testing.T, closed ...string) {
	t.Helper()
	if !slices.Equal(c.closed, closed) {
		t.Errorf("closed %v, want %v", c.closed, closed)
	}
	c.closed = nil
}

func newClients(t *testing.T, most, mostEach int) *clients {
	c := &clients{Table: &Table{Most: most, MostEach: mostEach}}
	t.Cleanup(func() { withAnonymous.Delete(c.Table) })
	return c
}

func TestTheIdlestAnonymousConnectionGoes(t *testing.T) {
	c := newClients(t, 4, 0)
	c.enter("firm", 1).Identify("FIRM")
	c.enter("busy", 1).SetBusy(true)
	used := c.enter("used", 1)
	c.enter("idle", 1)
	used.Touch()
	c.enter("new", 1)
	c.enter("newer", 1)
	c.expect(t, "idle", "used")
}

func TestAnAddressWithManyClosesItsOwn(t *testing.T) {
	c := newClients(t, 4*few, 0)
	c.enter("other", 1)
	for i := range 100 * few {
		c.enter(fmt.Sprint(i), 2)
	}
	if slices.Contains(c.closed, "other") || len(c.slots) != c.Most {
		t.Errorf("%d are open; closed %v", len(c.slots), c.closed)
	}
}

func TestAFirmLeavesRoomToProveARight(t *testing.T) {
	c := newClients(t, 4*few, 0)
	c.enter("small", 1).Identify("SMALL")
	for range 100 {
		c.enter("large", 2).Identify("LARGE")
	}
	c.closed = nil
	for range few {
		c.enter("new", 3)
	}
	c.expect(t, slices.Repeat([]string{"large"}, few)...)
}

func TestAHolderHasTheLimitOfAnAddress(t *testing.T) {
	c := newClients(t, 0, 2)
	for i := range byte(3) {
		c.enter(fmt.Sprint(i), i).Identify("FIRM")
	}
	c.expect(t, "0")
}

func TestRequestsOfClosedConnectionsAreBounded(t *testing.T) {
	c := newClients(t, 2, 0)
	var running []*Slot
	for flood := netip.MustParseAddr("192.0.2.1"); !c.Overloaded(flood); {
		running = append(running, c.enter("flood", 1))
		if len(running) > 100 {
			t.Fatal("there is no bound")
		}
	}
	if c.Overloaded(netip.MustParseAddr("192.0.2.2")) {
		t.Error("another address is refused")
	}
	for _, s := range running {
		s.Leave()
	}
	if left := len(c.slots) + len(c.owned) + len(c.leaving) + c.allLeaving + c.anonymous; left != 0 {
		t.Errorf("the table is not empty: %+v", c.Table)
	}
}

func TestCloseAnonymous(t *testing.T) {
	small, large := newClients(t, 0, 0), newClients(t, 0, 0)
	small.enter("small", 1)
	large.enter("firm", 1).Identify("FIRM")
	large.enter("first", 1)
	large.enter("second", 1)
	CloseAnonymous()
	large.expect(t, "first")
	for CloseAnonymous() {
	}
	large.expect(t, "second")
	small.expect(t, "small")
}
