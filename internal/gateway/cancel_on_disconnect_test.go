package gateway

import (
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/logon"
)

// afterGrace waits until the session is disconnected, lets a new leader come, and gives the orders
// that are open when that one has done what the end of the grace asks for.
func (v *venue) afterGrace(session uint16) (open int) {
	v.t.Helper()
	holds := func(f func() bool) (yes bool) {
		v.do(func() { yes = f() })
		return yes
	}
	await(v.t, "the session is disconnected", func() bool {
		return holds(func() bool { return !v.market.Session(session).Connected })
	})
	v.leadAnew()
	await(v.t, "the grace has ended", func() bool {
		v.pass(time.Hour)
		return holds(func() bool {
			asked := int(session) < len(v.e.absent) && v.e.absent[session].asked
			return len(v.queue) == 0 && (asked || v.market.Session(session).OpenOrders == 0)
		})
	})
	return v.orders(session)
}

func TestWhatCancelOnDisconnectSpares(t *testing.T) {
	logOut := func(text string) func(*venue, *fixCaller) {
		return func(_ *venue, c *fixCaller) {
			c.send("5", text)
			c.expect("35=5")
		}
	}
	drop := func(*venue, *fixCaller) {}
	newDay := func(v *venue, _ *fixCaller) {
		v.do(func() {
			v.apply(&book.Command{Kind: book.NewDay, ClientID: book.MakeClientID("DAY2"), Flags: book.ResetNumbers})
		})
	}
	comeBackAndDrop := func(v *venue, c *fixCaller) {
		logOut("")(v, c)
		c.conn.Close()
		again := v.call("CLIENT2", nil)
		again.send("A", fixLogon+"141=Y|")
		again.expect("35=A")
		again.conn.Close()
	}
	for name, c := range map[string]struct {
		gtc, logout bool
		leave       func(*venue, *fixCaller)
		open        int
	}{
		"by default, not a Logout":       {false, false, logOut(""), 0},
		"orders that outlive the day":    {true, false, drop, 2},
		"a Logout":                       {false, true, logOut(""), 3},
		"the Logout of a new day":        {false, true, newDay, 2},
		"no lost connection":             {false, true, drop, 0},
		"no Logout for wrong numbers":    {false, true, logOut("58=MsgSeqNum too low|"), 0},
		"no earlier connection's Logout": {false, true, comeBackAndDrop, 0},
	} {
		t.Run(name, func(t *testing.T) {
			v := openVenue(t, nil, func(cfg *Config) {
				cfg.Gateway.CancelGrace = logon.Duration(time.Hour)
				cfg.FIXSessions[1].CancelSparesGTC, cfg.FIXSessions[1].CancelSparesLogout = c.gtc, c.logout
			})
			client := v.logon("CLIENT2")
			for id, life := range map[string]string{"day": "59=0", "gtc": "59=1", "gtd": "59=6|432=99991231"} {
				client.send("D", "11="+id+"|"+strings.Replace(restingBuy, "59=1", life, 1))
				client.expect("150=0")
			}
			c.leave(v, client)
			client.conn.Close()
			if open := v.afterGrace(2); open != c.open {
				t.Errorf("%d orders are open, want %d", open, c.open)
			}
		})
	}
}

func TestSettingsOfASessionThatDoNothing(t *testing.T) {
	for want, s := range map[string]logon.FIXSession{
		"need cancel_on_disconnect": {CancelSparesGTC: true},
		"tag 38 cannot be listed":   {EchoTags: []int{5000, 38}},
	} {
		if err := s.CheckSettings(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

// Nobody can update the quotes of a session whose replica has stopped serving.
func TestQuotesDoNotWaitForTheReconnectGrace(t *testing.T) {
	v := openVenue(t, nil, func(cfg *Config) { cfg.Gateway.ReconnectGrace = logon.Duration(1000 * time.Hour) })
	v.do(func() { v.e.Directory().DescribedBy(v.market) }) // The cluster version has risen.
	c := v.logon("CLIENT1")
	c.send("D", "11=stays|"+restingBuy)
	c.expect("150=0")
	c.send("i", "117=q|301=2|296=1|302=1|304=1|295=1|299=e|55=DEF|132=9.98|133=10.02|134=10|135=10|")
	c.expect("35=b", "297=0")
	if open := v.orders(1); open != 3 {
		t.Fatalf("%d orders and quotes are open, want 3", open)
	}
	v.leadAnew()
	v.e.fix.disconnectAll("the leader changes")
	await(t, "only the order is left", func() bool {
		v.pass(time.Second)
		return v.orders(1) == 1
	})
}
