package proxied

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
)

const (
	textHeader = "PROXY TCP4 192.0.2.7 198.51.100.1 56324 443\r\n"
	fourBytes  = "\xc0\x00\x02\x07" + "\xc6\x33\x64\x01" + "\xdc\x04\x01\xbb"
)

var sixteenBytes = string(netip.MustParseAddr("2001:db8::7").AsSlice()) + strings.Repeat("\x01", 16) + "\xdc\x04\x01\xbb"

// headers has the client of each valid header; empty: it names none.
var headers = map[string]string{
	textHeader: "192.0.2.7:56324",
	"PROXY TCP6 2001:db8::7 ::1 56324 443\r\n":                   "[2001:db8::7]:56324",
	"PROXY UNKNOWN\r\n":                                          "",
	"PROXY UNKNOWN " + strings.Repeat("f", maxLine-16) + "\r\n":  "",
	signature + "\x21\x11\x00\x0c" + fourBytes:                   "192.0.2.7:56324",
	signature + "\x21\x11\x00\x10" + fourBytes + "\x04\x00\x01.": "192.0.2.7:56324", // with an optional field
	signature + "\x21\x21\x00\x24" + sixteenBytes:                "[2001:db8::7]:56324",
	signature + "\x20\x00\x00\x00":                               "",
	signature + "\x20\x11\x00\x0c" + fourBytes:                   "",
	signature + "\x21\x00\x00\x00":                               "",
}

func TestHeadersAreReadToTheirLastByte(t *testing.T) {
	for header, want := range headers {
		r := iotest.HalfReader(strings.NewReader(header + "8=FIX"))
		client, err := readHeader(r)
		rest, _ := io.ReadAll(r)
		if err != nil || client.IsValid() != (want != "") || want != "" && client.String() != want || string(rest) != "8=FIX" {
			t.Errorf("%q: %v, %v, and %q is left", header, client, err, rest)
		}
		for n := range len(header) {
			if _, err := readHeader(strings.NewReader(header[:n])); err == nil {
				t.Errorf("%q is taken", header[:n])
			}
		}
	}
}

func TestMalformedHeadersAreRefused(t *testing.T) {
	for _, header := range []string{
		"8=FIX.4.4\x019=70\x01", "GET / HTTP/1.1\r\n", "PROXY \r\n\r\n\r\n", "proxy UNKNOWN\r\n", "PROXY UNKNOWN\n",
		"PROXY UNKNOWN " + strings.Repeat("f", maxLine-15) + "\r\n",
		"PROXY TCP4 192.0.2.7 198.51.100.1 56324\r\n", "PROXY TCP4 192.0.2.7 198.51.100.1 65536 443\r\n",
		"PROXY TCP4 192.0.2.7 nowhere 56324 443\r\n", "PROXY UDP4 192.0.2.7 198.51.100.1 56324 443\r\n",
		"PROXY TCP4 [::1] [::1] 1 2\r\n", "PROXY TCP6 192.0.2.7 198.51.100.1 1 2\r\n", "PROXY TCP6 fe80::1%x ::1 1 2\r\n",
		signature + "\x11\x11\x00\x0c" + fourBytes, signature + "\x22\x11\x00\x0c" + fourBytes,
		signature + "\x21\x21\x00\x0c" + fourBytes,
	} {
		if client, err := readHeader(strings.NewReader(header + "8=FIX")); err == nil {
			t.Errorf("%q is taken, with the client %v", header, client)
		}
	}
}

// headersAtOnce is the bound of a port in these tests.
const headersAtOnce = 16

// port listens on this host. call connects to it and sends a text.
func port(t *testing.T, proxies string, refused func(netip.Addr, error)) (l net.Listener, call func(string) net.Conn) {
	plain, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l = Listen(plain, []netip.Prefix{netip.MustParsePrefix(proxies)}, refused)
	l.(*listener).reading = make(chan struct{}, headersAtOnce)
	t.Cleanup(func() { l.Close() })
	return l, func(text string) net.Conn {
		conn, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
		_, _ = io.WriteString(conn, text)
		return conn
	}
}

// next accepts a connection, and returns its address and all that it has sent.
func next(t *testing.T, l net.Listener) (from, text string) {
	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	all, _ := io.ReadAll(conn)
	return conn.RemoteAddr().(*net.TCPAddr).IP.String(), string(all)
}

func TestAProxyMustNameItsClient(t *testing.T) {
	refusals := make(chan error, 2)
	l, call := port(t, "127.0.0.0/8", func(_ netip.Addr, why error) { refusals <- why })
	call("").Close() // only a look at the port
	call("8=FIX.4.4\x019=70\x01")
	for range 3 * headersAtOnce {
		call(textHeader + "hello").Close()
		if from, text := next(t, l); from != "192.0.2.7" || text != "hello" {
			t.Fatalf("%s sent %q", from, text)
		}
	}
	call("PROXY UNKNOWN\r\ncheck").Close()
	if from, text := next(t, l); from != "127.0.0.1" || text != "check" {
		t.Errorf("%s sent %q", from, text)
	}
	if why := <-refusals; why != errNoHeader || len(refusals) > 0 {
		t.Errorf("%v, and %d more refusals", why, len(refusals))
	}
	l.Close()
	if _, err := l.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
}

func TestOthersCannotNameAClient(t *testing.T) {
	l, call := port(t, "192.0.2.1/32", nil)
	call(textHeader).Close()
	if from, text := next(t, l); from != "127.0.0.1" || text != textHeader {
		t.Errorf("%s sent %q", from, text)
	}
}

// Some load balancers send the header only with the client's first bytes. Their idle clients give
// way. If one had kept its place until headerTimeout, it would be refused.
func TestIdleClientsOfAProxyGiveWay(t *testing.T) {
	var timedOut atomic.Int32
	l, call := port(t, "127.0.0.0/8", func(netip.Addr, error) { timedOut.Add(1) })
	const idle = 3 * headersAtOnce
	for range idle {
		call("")
	}
	call(textHeader + "hello").Close()
	if from, text := next(t, l); from != "192.0.2.7" || text != "hello" || timedOut.Load() > 2*headersAtOnce {
		t.Errorf("%s sent %q, after %d of %d idle clients had used up their time", from, text, timedOut.Load(), idle)
	}
}
