// Each run of this program bids for 100 XYZ2 at 10.00 over FIX, and books the fills of all its runs
// until Ctrl-C. You may kill it at any moment. Its arguments are the replicas' FIX addresses.
// EXCHANGE_PASSWORD has the password of CLIENT1, and EXCHANGE_AUTHORITY the text of authority.pem.
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"os"
	"os/signal"

	"exchange/book"
	"exchange/connect"
	"exchange/fix"
)

func main() {
	ctx, _ := signal.NotifyContext(context.Background(), os.Interrupt)
	o := connect.Options{Addresses: os.Args[1:], StateFile: "fix.state", Number: 1} // Without a state, read all.
	o.Sender, o.Target = "CLIENT1", "EXCHANGE"
	o.Username, o.Password = "CLIENT1", os.Getenv("EXCHANGE_PASSWORD")
	if authority := os.Getenv("EXCHANGE_AUTHORITY"); authority != "" {
		config, err := connect.Trust([]byte(authority))
		if err != nil {
			log.Fatal(err)
		}
		o.TLS = config
	}
	o.OnReceived = func(_ *fix.Initiator, m *fix.Received, _ int64) {
		if m.ExecType == 'F' && !m.Duplicate { // A fill that comes again gets the same file.
			name := fmt.Sprintf("fill-%d-%d", m.Match, m.OrderID)
			if err := os.WriteFile(name, fmt.Appendln(nil, m.LastQty, m.LastPx), 0o600); err != nil {
				log.Fatal(err)
			}
		} else if m.Text != "" && !m.Is("5") && !m.Duplicate {
			log.Println(m.ClOrdID.Text(), m.Text)
		}
	}
	session, err := connect.FIX(ctx, o)
	if err != nil {
		log.Fatal(err)
	}
	context.AfterFunc(ctx, session.Close)
	order := fix.Order{ClOrdID: []byte(rand.Text()), Symbol: []byte("XYZ2"),
		Side: book.Buy, Qty: 100, Type: book.Limit, Price: 10_0000}
	session.Do(func(i *fix.Initiator, now int64) { fmt.Println("taken:", i.NewOrderSingle(now, &order) != 0) })
	<-session.Done()
	log.Println(session.Err())
}
