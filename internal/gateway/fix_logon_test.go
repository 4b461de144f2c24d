package gateway

import (
	"strings"
	"testing"
)

func TestASessionWithoutCredentialsNeedsTheSetting(t *testing.T) {
	var log notes
	v := openVenue(t, &log, func(c *Config) {
		c.Gateway.AllowNoCredentials = false
		c.FIXSessions[1].Username = "me"
	})
	for _, c := range []struct {
		sender, fields string
		seq            int
		answer         string
	}{
		{"CLIENT1", "", 1, "35=5"},
		{"CLIENT2", "553=me|", 1, "35=5"},
		{"CLIENT1", "", 7, "35=j"}, // QuickFIX would count a Logout, and skip a report.
		{"CLIENT1", "95=6|96=period|", 7, "35=5"},
	} {
		caller := v.call(c.sender, nil)
		caller.seq = c.seq
		caller.send("A", fixLogon+c.fields)
		caller.expect(c.answer, "58="+errNoCredentials.Error())
		caller.refused()
	}
	await(t, "the log names the step", func() bool { return strings.Contains(log.String(), "gateway.allow_no_credentials") })
}
