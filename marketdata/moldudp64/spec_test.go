package moldudp64

import (
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"exchange/marketdata/feed"
)

// The expected bytes in this file follow the tables of Nasdaq's MoldUDP64 1.00, and do not come
// from this package's encoder. Each check is named after a heading of the specification.
func TestTheSpecificationOverSockets(t *testing.T) {
	const before = "DAY1      " + "\x00\x00\x00\x00\x00\x00\x00" // a header, cut before the feed number's last byte
	day, store, long := session(t, "DAY1"), feed.NewStore(0), strings.Repeat("x", 0x102)
	conn, address := listen(t)
	for i, message := range []string{"one", "", long, long} {
		store.Append(uint64(i+1), []byte(message))
	}
	store.Publish()
	read := func(conn *net.UDPConn) string {
		buf := make([]byte, 2048)
		_ = conn.SetReadDeadline(time.Now().Add(patience))
		n, err := conn.Read(buf)
		if err != nil {
			t.Fatal(err)
		}
		return string(buf[:n])
	}
	check := func(heading, got, want string) {
		t.Helper()
		if got != want {
			t.Errorf("%s: %q, want %q", heading, got, want)
		}
	}
	line, err := NewPublisher(store, PublisherConfig{Session: day, Destinations: []netip.AddrPort{address}, From: 1,
		MaxPacket: 300, Heartbeat: 5 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	defer line.Close()
	check("Message Block", read(conn), before+"\x01"+"\x00\x03"+"\x00\x03one"+"\x00\x00"+"\x01\x02"+long)
	check("Sequence Number", read(conn), before+"\x04"+"\x00\x01"+"\x01\x02"+long)
	const heartbeat, end = before + "\x05" + "\x00\x00", before + "\x05" + "\xff\xff"
	check("Heartbeats", read(conn), heartbeat)
	line.Finish()
	for read(conn) != end {
	}
	for range 3 * endRepeats {
		check("End of Session, in place of heartbeats", read(conn), end)
	}

	server, err := ListenRequests("127.0.0.1:0", store, RequestConfig{Session: day, MaxPacket: 300})
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	ask := func(request string) (answer string) { // uses the socket that also receives the feed
		if _, err := conn.WriteToUDPAddrPort([]byte(request), server.Addr()); err != nil {
			t.Fatal(err)
		}
		for answer = read(conn); answer == end; answer = read(conn) {
		}
		return answer
	}
	check("Request Packet", ask(before+"\x01"+"\x00\x02"), before+"\x01"+"\x00\x02"+"\x00\x03one"+"\x00\x00")
	check("Requested Message Count, whole messages only", ask(before+"\x03"+"\x00\x02"), before+"\x03"+"\x00\x01"+"\x01\x02"+long)
	check("Requested Message Count, the highest", ask(before+"\x04"+"\xff\xff"), before+"\x04"+"\x00\x01"+"\x01\x02"+long)
}

// This test follows the specification's Receiver Example. The receiver restarts with a known
// session and feed number, and its first packet of that session is End of Session.
func TestTheSpecificationsReceiver(t *testing.T) {
	const before = "DAY1      " + "\x00\x00\x00\x00\x00\x00\x00"
	r := NewReceiver(ReceiverConfig{Session: session(t, "DAY1"), From: 7})
	if err := r.Receive([]byte("DAY2      "+"\x00\x00\x00\x00\x00\x00\x00\x01"+"\x00\x00"), 0); err == nil {
		t.Error("a packet of another session is taken")
	}
	if err := r.Receive([]byte(before+"\x09"+"\xff\xff"), 0); err != nil || r.Ended() {
		t.Fatalf("the session has ended with two messages missing: %v", err)
	}
	if q, ok := r.Request(int64(time.Second)); !ok || string(q.AppendTo(nil)) != before+"\x07"+"\x00\x02" {
		t.Fatalf("the request is %+v", q)
	}
	if err := r.Receive([]byte(before+"\x07"+"\x00\x02"+"\x00\x01a"+"\x00\x01b"), int64(time.Second)); err != nil {
		t.Fatal(err)
	}
	got := ""
	for _, message, ok := r.Next(); ok; _, message, ok = r.Next() {
		got += string(message)
	}
	if got != "ab" || !r.Ended() {
		t.Errorf("%q is delivered; ended: %v", got, r.Ended())
	}
}
