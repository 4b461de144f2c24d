package admin

import "testing"

// The firms of a market file have an OUCH account and a FIX session of the same name.
func TestAnActionSaysThatItWasAboutAnOUCHAccount(t *testing.T) {
	for want, a := range map[string]Action{
		"the OUCH account BOT1 has no connection now": {What: "disconnect", Session: "BOT1"},
		"BOT1>EXCHANGE has no connection now":         {What: "disconnect", Session: "BOT1>EXCHANGE"},
		"0 orders of the OUCH account BOT1 cancelled": {What: "cancel-orders", Session: "BOT1"},
		"0 orders of BOT1 cancelled":                  {What: "cancel-orders", Participant: "BOT1"},
	} {
		if got := a.text(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
