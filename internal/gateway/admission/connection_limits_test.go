package admission

import (
	"net"
	"strings"
	"testing"
	"time"
)

func at(host string) net.Addr { return &net.TCPAddr{IP: net.ParseIP(host), Port: 1} }

// A refusal names the setting that limits connections or logons.
func TestDoor(t *testing.T) {
	now := time.Now()
	d := New(Limits{Connections: 2, ConnectionsSetting: "feed.share", All: 4, AllSetting: "feed.all"})
	enter := func(host, refusal string) {
		t.Helper()
		if why := d.Enter(at(host), now); (why != nil) != (refusal != "") || why != nil && !strings.HasPrefix(why.Error(), refusal) {
			t.Errorf("%s: %v, want %q", host, why, refusal)
		}
	}
	enter("192.0.2.1", "")
	enter("192.0.2.1", "")
	enter("192.0.2.1", "feed.share: your address has 2, the maximum")
	enter("192.0.2.2", "")
	d.Leave(at("192.0.2.1"))
	enter("::ffff:192.0.2.1", "") // the same address
	enter("192.0.2.1", "feed.share")
	enter("192.0.2.2", "")
	enter("192.0.2.3", "feed.all: there are 4, the maximum")
	if n := d.Refused(); n != 3 {
		t.Errorf("%d refused", n)
	}
}

func TestNewConnectionsInASecond(t *testing.T) {
	now := time.Now()
	d := New(Limits{PerSecond: 3, PerSecondSetting: "gateway.new"})
	got := 0
	for range 10 {
		if d.Enter(at("192.0.2.1"), now) == nil {
			got++
		}
	}
	later := now.Add(400 * time.Millisecond)
	if why := d.Enter(at("192.0.2.1"), now); why == nil || !strings.HasPrefix(why.Error(), "gateway.new: your address opens more than 3") {
		t.Errorf("%v", why)
	}
	if got != 3 || d.Enter(at("192.0.2.1"), later) != nil || d.Enter(at("192.0.2.1"), later) == nil {
		t.Errorf("%d of ten at once, then one after a third of a second", got)
	}
}

// A process keeps some files for itself.
func TestFewFileDescriptors(t *testing.T) {
	before := descriptors.most
	descriptors.most = descriptors.open.Load() + 1 + operatorDescriptors
	defer func() { descriptors.most = before }()
	d := New(Limits{})
	if why := d.Enter(at("192.0.2.1"), time.Now()); why != nil {
		t.Fatal(why)
	}
	why := d.Enter(at("192.0.2.2"), time.Now())
	if why == nil || !strings.Contains(why.Error(), "ulimit -n") {
		t.Errorf("%v", why)
	}
	operators := New(Limits{Operators: true})
	if why := operators.Enter(at("192.0.2.2"), time.Now()); why != nil {
		t.Errorf("an operator finds no room: %v", why)
	}
	operators.Leave(at("192.0.2.2"))
	d.Leave(at("192.0.2.1"))
	if why := d.Enter(at("192.0.2.2"), time.Now()); why != nil {
		t.Error(why)
	}
	d.Leave(at("192.0.2.2"))
}
