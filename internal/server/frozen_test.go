package server

import (
	"testing"
	"time"
)

// A firm sends a login to replica 2, which is frozen or cut off, and then logs in at replica 3.
// Wherever the first login has waited, it must not end the second connection.
func TestALoginThatWasGivenUpHasNoLaterEffect(t *testing.T) {
	const patience = 300 * time.Millisecond
	for name, fault := range map[string]struct {
		inStream, left bool
		age            time.Duration
	}{
		"in a socket that stays open":      {age: patience},
		"in the network, before the close": {left: true},
		"in the stream, and stays open":    {inStream: true},
		"in the stream, and is closed":     {inStream: true, left: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newVirtualCluster(t, allServe)
			c.stopped[2] = true
			old := c.dialOUCH(2, 1)
			if fault.inStream {
				old.serve()
			}
			c.run(patience)
			old.hungUp, old.age = fault.left, fault.age
			live := c.logIn(3, 1)
			live.order(1)
			live.undisturbed(1)
			old.age += fault.age / 10
			c.stopped[2] = false
			c.run(time.Second)
			live.order(2)
			live.undisturbed(2)
			if !old.closed || len(old.got) > 0 {
				t.Errorf("the old login got %q; closed: %v", old.got, old.closed)
			}
		})
	}
}

// The older login must not win just because the leader finds both logins at the same moment.
func TestTheLaterOfTwoWaitingLoginsWins(t *testing.T) {
	for _, at := range [][2]int{{2, 3}, {3, 2}} {
		c := newVirtualCluster(t, allServe)
		c.stopped = [4]bool{true, true, true, true}
		old := c.dialOUCH(at[0], 1)
		old.serve()
		c.run(time.Millisecond)
		live := c.dialOUCH(at[1], 1)
		live.serve()
		c.stopped = [4]bool{}
		live.accepted()
		c.run(100 * time.Millisecond)
		live.order(1)
		live.undisturbed(1)
	}
}

func TestALoginThatWasGivenUpDoesNotReplaceOneAtItsOwnReplica(t *testing.T) {
	c := newVirtualCluster(t, allServe)
	live := c.logIn(2, 1)
	c.dialOUCH(2, 1).hungUp = true
	c.run(100 * time.Millisecond)
	live.order(1)
	live.undisturbed(1)
}

func TestAClockThatIsBehindKeepsNoLoginOut(t *testing.T) {
	c := newVirtualCluster(t, allServe, func(vc *VirtualConfig) {
		if right := vc.Wall; vc.Config.ID == 3 {
			vc.Wall = func() int64 { return right() - int64(time.Second) }
		}
	})
	old := c.logIn(2, 1)
	c.logIn(3, 1)
	c.await("the old connection is closed", func() bool { return old.closed })
}

// A FIX Logon with a reset waits in the socket of a frozen replica. The firm logs on at another
// replica, and may have logged out again when the first replica continues.
func TestAFIXLogonInAFrozenSocketHasNoLaterEffect(t *testing.T) {
	for _, logsOut := range []bool{false, true} {
		c := newVirtualCluster(t, allServe)
		c.stopped[2] = true
		old := c.dialFIX(2, "A", 1, "553=user", "141=Y")
		c.run(300 * time.Millisecond)
		live := c.logOn(3, "A", 1)
		if logsOut {
			live.send("5", "58=bye")
			live.await("35=5", 1)
		}
		old.age = 300 * time.Millisecond
		c.stopped[2] = false
		c.run(2 * time.Second)
		if !old.closed || len(old.got) > 0 || live.count("35=1") > 0 {
			t.Errorf("the old connection got %s, and the new one %s", old, live)
		}
	}
}

func TestALogonWithAResetLeavesAFrozenReplicaAtOnce(t *testing.T) {
	c := newVirtualCluster(t, allServe)
	old := c.logOn(2, "A", 1)
	old.order("quote")
	old.await("150=0", 1)
	c.stopped[2] = true
	c.run(500 * time.Millisecond)
	old.order("late")
	fresh := c.dialFIX(3, "A", 1, "553=user", "141=Y")
	if took := fresh.await("35=A", 1); took > 100*time.Millisecond {
		t.Errorf("the Logon waited %v", took)
	}
	fresh.send("q", "11=pull|530=7|60="+fresh.now())
	fresh.await("150=4", 1)
	c.stopped[2] = false
	c.run(2 * virtualGrace)
	if m := c.market(); fresh.closed || !old.closed || m.Orders() != 1 || m.Resting() != 0 {
		t.Errorf("%d orders, %d rest; the new connection got %s", m.Orders(), m.Resting(), fresh)
	}
}
