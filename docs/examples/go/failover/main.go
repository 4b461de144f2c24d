// This program bids for 100 XYZ2 at 10.00 over FIX, and prints the order's reports until Ctrl-C.
// If its replica fails, it continues at another replica. Its arguments are the replicas' FIX
// addresses, and the variable EXCHANGE_PASSWORD has the password of CLIENT1.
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
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	o := connect.Options{Addresses: os.Args[1:], AdoptNumbers: true} // Skip the reports of earlier runs.
	o.Sender, o.Target = "CLIENT1", "EXCHANGE"
	o.Username, o.Password = "CLIENT1", os.Getenv("EXCHANGE_PASSWORD")
	o.OnReceived = func(_ *fix.Initiator, m *fix.Received, _ int64) {
		if m.Is("8") && !m.Duplicate {
			fmt.Println("filled", m.CumQty, "open", m.LeavesQty, m.Text)
		}
	}
	session, err := connect.FIX(ctx, o)
	if err != nil {
		log.Fatal(err)
	}
	defer session.Close()
	order := fix.Order{ClOrdID: []byte(rand.Text()), Symbol: []byte("XYZ2"),
		Side: book.Buy, Qty: 100, Type: book.Limit, Price: 10_0000}
	session.Do(func(i *fix.Initiator, now int64) { i.NewOrderSingle(now, &order) })
	<-ctx.Done()
}
