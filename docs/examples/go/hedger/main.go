// This program hedges each fill of a drop copy with an order over a second FIX session. You may
// kill it at any moment. If it runs again by the next trading day, each fill gets exactly one
// order. It only logs an order that is rejected, for example by a throttle, a risk limit, a
// halt or a closed market. So start it again while the market is open.
//
// Its arguments are the replicas' FIX addresses. EXCHANGE_PASSWORD has the password of both
// sessions, and EXCHANGE_AUTHORITY the text of authority.pem.
package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"

	"exchange/book"
	"exchange/connect"
	"exchange/fix"
)

type session = connect.Session[*fix.Initiator]

func main() {
	ctx, _ := signal.NotifyContext(context.Background(), os.Interrupt)
	orders := logOn(ctx, "CLIENT1", func(m *fix.Received) {
		if m.ExecType == '8' || m.Is("3") || m.Is("j") {
			log.Println("check the hedge", m.ClOrdID.Text(), m.Text)
		}
	})
	fills := logOn(ctx, "COPY1", func(m *fix.Received) {
		if m.ExecType == 'F' && strings.TrimRight(string(m.Name[:]), "\x00") == "XYZ2" {
			hedge(orders, m)
		}
	})
	fmt.Println("hedging")
	context.AfterFunc(ctx, fills.Close)
	<-fills.Done()
	orders.Close()
	log.Println(fills.Err(), orders.Err())
}

// hedge trades the fill's quantity in XYZ1, on the other side. After a crash the fill may come
// again, although its hedge was sent. The hedge then has the same ClOrdID, and PossResend makes the
// exchange answer with the first order's status.
func hedge(orders *session, fill *fix.Received) {
	id := sha256.Sum256(fill.ExecID[:fill.ExecIDLen])
	order := fix.Order{ClOrdID: fmt.Appendf(nil, "%x", id[:16]), PossResend: true, Symbol: []byte("XYZ1"),
		Side: book.Sell, Qty: fill.LastQty, Type: book.Limit, Price: fill.LastPx}
	if fill.Side != '1' {
		order.Side = book.Buy
	}
	taken := false
	orders.Do(func(i *fix.Initiator, now int64) { taken = i.NewOrderSingle(now, &order) != 0 })
	select {
	case <-orders.Done(): // The session's state file has failed.
		taken = false
	default:
	}
	if !taken { // The callback must not return, so that the next run gets this fill again.
		log.Fatalln("cannot hedge:", orders.Err())
	}
}

func logOn(ctx context.Context, name string, handle func(*fix.Received)) *session {
	o := connect.Options{Addresses: os.Args[1:], StateFile: name + ".state"}
	o.Sender, o.Target = name, "EXCHANGE"
	o.Username, o.Password = name, os.Getenv("EXCHANGE_PASSWORD")
	if authority := os.Getenv("EXCHANGE_AUTHORITY"); authority != "" {
		config, err := connect.Trust([]byte(authority))
		if err != nil {
			log.Fatal(err)
		}
		o.TLS = config
	}
	o.OnReceived = func(_ *fix.Initiator, m *fix.Received, _ int64) {
		if !m.Duplicate {
			handle(m)
		}
	}
	s, err := connect.FIX(ctx, o)
	if err != nil {
		log.Fatal(err)
	}
	return s
}
