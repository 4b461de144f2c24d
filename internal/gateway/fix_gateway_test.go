package gateway

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/logon"
)

// fixCaller is a client by hand.
type fixCaller struct {
	t      testing.TB
	conn   net.Conn
	sender string
	seq    int
	in     []byte
}

func (v *venue) call(sender string, secure *tls.Config) *fixCaller {
	v.t.Helper()
	l := v.e.fix.ports[0]
	if secure != nil {
		l = v.e.fix.ports[len(v.e.fix.ports)-1]
	}
	var conn net.Conn
	var err error
	if secure != nil {
		conn, err = tls.Dial("tcp", l.Addr().String(), secure)
	} else {
		conn, err = net.Dial("tcp", l.Addr().String())
	}
	if err != nil {
		v.t.Fatal(err)
	}
	v.t.Cleanup(func() { conn.Close() })
	return &fixCaller{t: v.t, conn: conn, sender: sender, seq: 1}
}

func (c *fixCaller) send(msgType, body string) { _, _ = c.conn.Write(c.message(msgType, body)) }

// message is the next one.
func (c *fixCaller) message(msgType, body string) []byte {
	now := time.Now().UTC().Format("20060102-15:04:05")
	text := fmt.Sprintf("35=%s|34=%d|49=%s|52=%s|56=EXCHANGE|%s", msgType, c.seq, c.sender, now, strings.ReplaceAll(body, "<now>", now))
	c.seq++
	text = strings.ReplaceAll(text, "|", "\x01")
	text = fmt.Sprintf("8=FIX.4.4\x019=%d\x01%s", len(text), text)
	sum := 0
	for _, b := range []byte(text) {
		sum += int(b)
	}
	return fmt.Appendf(nil, "%s10=%03d\x01", text, sum%256)
}

// expect reads the next message and holds it to the parts.
func (c *fixCaller) expect(parts ...string) {
	c.t.Helper()
	_ = c.conn.SetReadDeadline(time.Now().Add(time.Minute))
	buf := make([]byte, 4096)
	for {
		if at := bytes.Index(c.in, []byte("\x0110=")); at >= 0 && len(c.in) >= at+8 {
			frame := "|" + strings.ReplaceAll(string(c.in[:at+8]), "\x01", "|")
			c.in = c.in[at+8:]
			for _, p := range parts {
				if !strings.Contains(frame, "|"+p+"|") {
					c.t.Fatalf("%s is not in %s", p, frame)
				}
			}
			return
		}
		n, err := c.conn.Read(buf)
		if err != nil {
			c.t.Fatalf("want %v: %v, after %q", parts, err, c.in)
		}
		c.in = append(c.in, buf[:n]...)
	}
}

// refused waits for the end without a message.
func (c *fixCaller) refused() {
	c.t.Helper()
	_ = c.conn.SetReadDeadline(time.Now().Add(time.Minute))
	n, err := c.conn.Read(make([]byte, 1024))
	if e, ok := err.(net.Error); n > 0 || err == nil || ok && e.Timeout() {
		c.t.Fatalf("%d bytes, %v: want the end", n, err)
	}
}

const fixLogon = "98=0|108=30|"

func TestFIXCredentials(t *testing.T) {
	var log notes
	v := openVenue(t, &log, func(c *Config) {
		c.FIXSessions[0].Username, c.FIXSessions[0].PasswordHash = "me", logon.HashPassword("secret-word", logon.PassingHashCost)
		c.FIXSessions[1].Networks = []string{"10.0.0.0/8", "192.0.2.1"}
	})
	for _, wrong := range []string{"", "553=me|", "553=me|554=other-word|", "553=you|554=secret-word|"} {
		c := v.call("CLIENT1", nil)
		c.send("A", fixLogon+wrong)
		c.refused()
	}
	c := v.call("CLIENT2", nil) // its networks are elsewhere
	c.send("A", fixLogon)
	c.refused()
	c = v.call("CLIENT1", nil)
	c.send("A", fixLogon+"553=me|554=secret-word|")
	c.expect("35=A", "34=1")
	second := v.call("CLIENT1", nil)
	second.send("A", fixLogon+"553=me|554=secret-word|")
	c.expect("35=1", "112=TEST")
	c.send("0", "112=TEST|")
	second.expect("35=5", "58=the session is in use: its other connection has answered")
	second.refused()
	c.expect("35=4", "123=Y") // in place of the Logout's number
	c.send("1", "112=still here|")
	c.expect("35=0", "112=still here")
	if strings.Contains(log.String(), "secret") || strings.Contains(log.String(), "other-word") {
		t.Errorf("a password is in the log: %s", log.String())
	}
}

func TestFIXConnectionsOfOneAddress(t *testing.T) {
	v := openVenue(t, nil, func(c *Config) { c.Gateway.MaxPerAddress = 1 })
	first := v.call("CLIENT1", nil)
	first.send("A", fixLogon)
	first.expect("35=A")
	other := v.call("CLIENT2", nil)
	other.send("A", fixLogon)
	other.expect("35=5", "58=gateway.max_connections_per_address: your address has 1, the maximum; close some first")
	other.refused()
}

func TestFIXThrottleDropCopyAndMarketData(t *testing.T) {
	v := openVenue(t, nil, func(c *Config) {
		c.FIXSessions[1].MessagesPerSecond = 1
		c.Gateway.MessageBurst = 2
		c.Gateway.MarketDataInterval = logon.Duration(5 * time.Millisecond)
	})
	a, b, d := v.call("CLIENT1", nil), v.call("CLIENT2", nil), v.call("DROP", nil)
	for _, c := range []*fixCaller{a, b, d} {
		c.send("A", fixLogon)
		c.expect("35=A")
	}
	d.send("V", "262=md|263=1|264=1|265=0|267=2|269=0|269=1|146=1|55=ABC|")
	d.expect("35=W", "262=md", "268=0")
	a.send("D", "11=a1|55=ABC|54=1|40=2|44=10.00|38=10|60=<now>|")
	a.expect("35=8", "150=0", "11=a1")
	seen := map[string]bool{}
	for !seen["8"] || !seen["W"] { // in whichever order they come
		_ = d.conn.SetReadDeadline(time.Now().Add(time.Minute))
		buf := make([]byte, 4096)
		n, err := d.conn.Read(buf)
		if err != nil {
			t.Fatalf("%v, after %v", err, seen)
		}
		text := string(buf[:n])
		seen["8"] = seen["8"] || strings.Contains(text, "\x0111=a1\x01") && strings.Contains(text, "\x01797=Y\x01")
		seen["W"] = seen["W"] || strings.Contains(text, "\x0135=W\x01") && strings.Contains(text, "\x01270=10.00\x01271=10\x01")
	}
	var three []byte // in one piece, which is read at one time: after a second there may be one more
	for range 3 {
		three = append(three, b.message("H", "11=x|55=ABC|54=1|")...)
	}
	_, _ = b.conn.Write(three)
	answers := b.frame() + b.frame() + b.frame()
	if strings.Count(answers, "|150=I|") != 2 || !strings.Contains(answers, "|380=0|") || !strings.Contains(answers, "|58=Message rate exceeded: at most 1 a second|") {
		t.Errorf("three requests at a time, where two are allowed: %s", answers)
	}
	b.send("1", "112=x|")
	b.expect("35=0", "112=x")
}

func TestFIXOverTLS(t *testing.T) {
	dir := t.TempDir()
	authority, with, without := certificates(t, dir, "client-one")
	v := openVenue(t, nil, func(c *Config) {
		c.FIXTLS = "127.0.0.1:0"
		c.FIX = "127.0.0.1:0"
		c.Gateway.TLSCertificate, c.Gateway.TLSKey = filepath.Join(dir, "venue.pem"), filepath.Join(dir, "venue.key")
		c.Gateway.TLSClientAuthority = authority
		c.FIXSessions[0].Certificate = "client-one"
		c.FIXSessions[1].Certificate = "client-two"
	})
	a := v.call("CLIENT1", with)
	a.send("A", fixLogon)
	a.expect("35=A")
	b := v.call("CLIENT2", with) // another's certificate
	b.send("A", fixLogon)
	b.refused()
	plain := v.call("CLIENT2", nil) // none at all
	plain.send("A", fixLogon)
	plain.expect("35=5", "58=gateway.tls_client_authority: clients need a certificate, and this port has no TLS; use the one with TLS")
	plain.refused()
	nobody := v.call("CLIENT1", without)
	nobody.send("A", fixLogon)
	nobody.refused()
}

func TestPasswordHashes(t *testing.T) {
	text := logon.HashPassword("open sesame", logon.PassingHashCost)
	h, err := parsePasswordHash(text, false)
	if err != nil {
		t.Fatal(err)
	}
	c := newLogonChecker()
	for range 2 { // the second time from memory
		right := func(password string) bool {
			_, is := c.check(&h, book.ClientID{}, netip.Addr{}, []byte(password))
			return is
		}
		if !right("open sesame") || right("open barley") || right("") {
			t.Error("only the password is right")
		}
	}
}

// BenchmarkFIXPipelined is orders over one connection, 256 under way, through a loop that decides
// at once; the client is in the same process.
func BenchmarkFIXPipelined(b *testing.B) {
	v := openVenue(b, nil, func(*Config) {})
	c := v.call("CLIENT1", nil)
	c.send("A", fixLogon)
	c.expect("35=A")
	var out []byte
	buf, have := make([]byte, 256<<10), 0
	_ = c.conn.SetReadDeadline(time.Now().Add(time.Minute))
	now := time.Now().UTC().Format("20060102-15:04:05")
	b.ResetTimer()
	for sent, answered := 0, 0; answered < b.N; {
		out = out[:0]
		for sent < b.N && sent-answered < 256 {
			body := fmt.Appendf(nil, "35=D\x0134=%d\x0149=CLIENT1\x0152=%s\x0156=EXCHANGE\x0111=o%d\x0138=100\x0140=2\x0144=10.%02d\x0154=1\x0155=ABC\x0159=3\x0160=%s\x01",
				c.seq, now, sent, sent%64, now)
			start := len(out)
			out = append(fmt.Appendf(out, "8=FIX.4.4\x019=%d\x01", len(body)), body...)
			sum := 0
			for _, x := range out[start:] {
				sum += int(x)
			}
			out = fmt.Appendf(out, "10=%03d\x01", sum%256)
			c.seq++
			sent++
		}
		if _, err := c.conn.Write(out); err != nil {
			b.Fatal(err)
		}
		n, err := c.conn.Read(buf[have:])
		if err != nil {
			b.Fatal(err)
		}
		have += n
		whole := bytes.LastIndexByte(buf[:have], 1)
		answered += bytes.Count(buf[:whole+1], []byte("\x01150=4\x01"))
		have = copy(buf, buf[max(whole, 0):have]) // the last SOH may begin the next mark
	}
}

// Nothing is read from a client that does not read its reports, until it does: so it loses none of
// them, and its connection stays.
func TestFIXClientThatSendsFasterThanItReads(t *testing.T) {
	before := keptReports
	// A client that is held up still has one piece read every 100 ms, until reports are lost. On a
	// busy machine this client pauses for longer than that.
	keptReports, clockSlower = 4096, 100
	defer func() { keptReports, clockSlower = before, 1 }()
	var log notes
	v := openVenue(t, &log, func(c *Config) { c.InboxCommands = 64 })
	defer func() { t.Log(log.String()) }()
	c := v.call("CLIENT1", nil)
	c.send("A", fixLogon)
	c.expect("35=A")
	const orders = 60_000 // whose reports are more than the sockets take
	sent := make(chan error, 1)
	go func() {
		var err error
		for n := 1; n <= orders && err == nil; n++ {
			_, err = c.conn.Write(c.message("D", fmt.Sprintf("11=%d|55=ABC|54=1|38=1|40=2|44=1.00|59=3|60=<now>|", n)))
		}
		sent <- err
	}()
	session, _ := v.market.SessionByName("CLIENT1>EXCHANGE")
	// until it is held up
	for last, quiet := uint64(0), 0; quiet < 20; time.Sleep(time.Millisecond) {
		if now, _ := v.e.on.Reports.Last(session); now != last {
			last, quiet = now, 0
			continue
		}
		quiet++
	}
	for done := 0; done < orders; {
		if strings.Contains(c.frame(), "|150=4|") {
			done++
		}
	}
	if err := <-sent; err != nil {
		t.Error(err)
	}
}

// The status of the trading session is read from the loop, which must not wait for itself.
func TestFIXTradingSessionStatus(t *testing.T) {
	onBothMachines(t, func(t *testing.T) {
		v := openVenue(t, nil, func(*Config) {})
		c := v.logon("CLIENT1")
		c.send("g", "335=hours|263=1|")
		c.expect("35=h", "335=hours", "340=2")
		v.do(func() { v.apply(&book.Command{Kind: book.SystemEvent, Code: 'M'}) })
		c.expect("35=h", "325=Y", "340=3")
	})
}
