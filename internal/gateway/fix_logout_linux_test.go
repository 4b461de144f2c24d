package gateway

import "testing"

// The client waits for the end of the stream before it closes, and the exchange waits for that
// close. So the exchange must shut down its sending side first.
func TestFIXClientThatReadsToTheEndGetsNothingAgain(t *testing.T) {
	t.Parallel()
	v := openVenue(t, nil, func(c *Config) { c.FIXSessions[0].MayReset = true })
	c := v.call("CLIENT1", nil)
	c.send("A", fixLogon)
	c.send("D", "11=a|55=ABC|54=1|40=2|44=10.00|38=10|59=3|60=<now>|")
	c.send("5", "")
	for _, field := range []string{"35=A", "150=0", "150=4", "35=5"} {
		c.expect(field)
	}
	c.refused()
	c.conn.Close()

	c = v.call("CLIENT1", nil)
	c.send("A", fixLogon+"141=Y|")
	c.send("1", "112=next|")
	c.expect("35=A")
	c.expect("35=0", "112=next")
}
