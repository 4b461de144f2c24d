package gateway

import (
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"exchange/internal/gateway/eventloop"
	fixadapter "exchange/internal/gateway/fix"
)

// QuickFIX shuts its socket down before it closes it. So the end of its input arrives before the
// TCP reset that shows unread data.
func TestFIXCloseWithUnreadDataConfirmsNothing(t *testing.T) {
	t.Parallel()
	v := openVenue(t, nil, func(c *Config) { c.FIXSessions[0].MayReset = true })
	c := v.call("CLIENT1", nil)
	c.send("A", fixLogon)
	c.send("D", "11=a|55=ABC|54=1|40=2|44=10.00|38=10|59=3|60=<now>|")
	for _, field := range []string{"35=A", "150=0", "150=4"} {
		c.expect(field)
	}
	holder := v.e.loops.Holder(1)
	c.send("5", "")
	for seen, b := "", []byte{0}; !strings.HasSuffix(seen, "35=5"); seen += string(b) {
		if _, err := io.ReadFull(c.conn, b); err != nil {
			t.Fatal(err)
		}
	}
	holder.Visit(func(a eventloop.Adapter) { // The gateway reads only after both calls.
		// If this test was held up until the output has ended, only a plain close shows the reset.
		if !a.(*fixadapter.Adapter).EndsOutput(time.Now().UnixNano()) {
			_ = c.conn.(*net.TCPConn).CloseWrite()
		}
		c.conn.Close()
	})

	c = v.call("CLIENT1", nil)
	c.send("A", fixLogon+"141=Y|")
	c.send("1", "112=next|")
	c.expect("35=A")
	c.expect("150=4", "97=Y")
}
