package config

import (
	"strings"
	"testing"
)

func TestWarningsOfLogonsThatCannotWork(t *testing.T) {
	c := Default()
	sessions, accounts := []FIXSession{{Sender: "A", Target: "X"}}, []OUCHAccount{{Username: "O"}}
	warns := func(want string) {
		t.Helper()
		if got := c.LogonWarnings(sessions, accounts); len(got) != min(len(want), 1) || !strings.Contains(strings.Join(got, ""), want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
	warns("")
	sessions[0].CancelGrace = new(Duration(0))
	warns("")
	sessions[0].CancelOnDisconnect = true
	warns("cancel_grace: 0s, as in A>X, means at once")
	sessions[0].CancelGrace = nil
	sessions[0].Certificate = "a"
	warns("like A>X, and cannot log on; set gateway.tls_client_authority")
	c.Gateway.TLSClientAuthority, c.Members[0].OUCH = "authority.pem", ""
	warns("")
	c.Members = c.Members[:1]
	warns("like O: no member has a port for OUCH")
}
