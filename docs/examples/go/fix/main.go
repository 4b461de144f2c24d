// This program buys 100 XYZ1 at 10.00 over FIX 4.4, immediate or cancel, and prints the fills.
package main

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"log"
	"os"
	"strings"

	"exchange/book"
	"exchange/connect"
	"exchange/fix"
)

func main() {
	if len(os.Args) != 3 && len(os.Args) != 4 {
		log.Fatal("arguments: the replicas' FIX addresses with commas between them, the password of CLIENT1, " +
			"and authority.pem for TLS")
	}
	order := fix.Order{
		ClOrdID: []byte(rand.Text()), Symbol: []byte("XYZ1"), Side: book.Buy, Qty: 100,
		Type: book.Limit, Price: 10_0000, TIF: book.ImmediateOrCancel, // four implied decimals: see SetDecimals
	}
	ctx, done := context.WithCancel(context.Background())
	report := func(_ *fix.Initiator, m *fix.Received, _ int64) {
		switch {
		case m.Is("3"), m.Is("j"), m.ExecType == '8':
			log.Fatal("rejected: ", m.Text)
		case m.Duplicate, m.ClOrdID.Text() != string(order.ClOrdID):
			return
		case m.ExecType == 'F':
			fmt.Printf("filled %d at %s\n", m.LastQty, fix.FormatPrice(m.LastPx))
		case m.ExecType == '4':
			fmt.Println("not filled: cancelled")
		}
		if m.LeavesQty == 0 {
			done()
		}
	}
	session, err := connect.FIX(ctx, connect.Options{
		Addresses: strings.Split(os.Args[1], ","), TLS: trust(), OnReceived: report,
		Credentials:  connect.Credentials{Sender: "CLIENT1", Target: "EXCHANGE", Username: "CLIENT1", Password: os.Args[2]},
		AdoptNumbers: true, // Skip the reports of earlier runs, whose orders have ended.
	})
	if err != nil {
		log.Fatal(err)
	}
	defer session.Close()
	session.Do(func(i *fix.Initiator, now int64) { i.NewOrderSingle(now, &order) })
	<-ctx.Done()
}

// trust returns the settings for TLS, or nil if no argument names the cluster's authority.pem.
func trust() *tls.Config {
	if len(os.Args) < 4 {
		return nil
	}
	pem, err := os.ReadFile(os.Args[3])
	if err != nil {
		log.Fatal(err)
	}
	config, err := connect.Trust(pem)
	if err != nil {
		log.Fatal(err)
	}
	return config
}
