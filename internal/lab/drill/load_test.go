package drill

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"exchange/book"
	"exchange/fix"
	"exchange/internal/cluster"
)

// An order that a client forgets is never cancelled. A long drill would end with more open orders
// than a client can send again after a change of leader.
func TestNoOpenOrderIsForgotten(t *testing.T) {
	l := newFIXLoad(cluster.Session{Sender: "CLIENT", Target: "VENUE"}, []string{"unused"}, []string{"ABC"}, Options{Window: 50}, 0)
	l.send(true)
	l.send(false)
	for n, id := range append([]book.ClientID(nil), l.sequence...) {
		l.received(nil, &fix.Received{Seq: uint64(n + 1), MsgType: [2]byte{'8'}, ExecType: '0', ClOrdID: id, ExecID: [len(fix.Received{}.ExecID)]byte{byte(n)}, ExecIDLen: 1}, 0)
	}
	if len(l.blotter.Open) != 50 || len(l.ids) != 50 {
		t.Errorf("%d orders are open, and %d can be chosen; want 50", len(l.blotter.Open), len(l.ids))
	}
}

// A client that had everything, and then lost its connection, may be asking for what was sent into
// that when the drill is judged. No number is missing.
func TestNumbersAreJudgedWhenSettled(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	// answerLogon takes a connection and answers its Logon under a number.
	answerLogon := func(number int) net.Conn {
		conn, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := bufio.NewReaderSize(conn, 16).ReadString('\x01'); err != nil {
			t.Fatal(err)
		}
		now := time.Now().UTC().Format("20060102-15:04:05.000")
		body := strings.ReplaceAll(fmt.Sprintf("35=A|34=%d|49=VENUE|52=%s|56=CLIENT|98=0|108=5|", number, now), "|", "\x01")
		message, sum := fmt.Sprintf("8=FIX.4.4\x019=%d\x01%s", len(body), body), byte(0)
		for i := range len(message) {
			sum += message[i]
		}
		if _, err := fmt.Fprintf(conn, "%s10=%03d\x01", message, sum); err != nil {
			t.Fatal(err)
		}
		go func() { _, _ = io.Copy(io.Discard, conn) }()
		return conn
	}
	ctx, cancel := context.WithCancel(t.Context())
	trader := newFIXLoad(cluster.Session{Sender: "CLIENT", Target: "VENUE"}, []string{l.Addr().String()}, nil, Options{}, 0)
	var work sync.WaitGroup
	trader.start(ctx, &work)
	defer func() {
		cancel()
		l.Close()
		work.Wait()
	}()
	first := answerLogon(1)
	if err := trader.settle(ctx); err != nil {
		t.Fatal(err)
	}
	first.Close()
	defer answerLogon(3).Close() // the client does not have 2, and it does not come
	for highest := uint64(0); highest < 3; time.Sleep(time.Millisecond) {
		trader.Locked(func(int64) { highest = trader.numbers.highest })
	}
	var r Report
	trader.judge(&r, t.Errorf)
	if r.NumberFaults != 0 {
		t.Errorf("%d faults of the numbers", r.NumberFaults)
	}
}
