// This program buys 100 XYZ1 at 10.00 over OUCH 5.0, immediate or cancel, and prints the fills.
package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"log"
	"os"
	"strings"

	"exchange/connect"
	"exchange/ouch"
)

func main() {
	if len(os.Args) != 3 && len(os.Args) != 4 {
		log.Fatal("arguments: the replicas' OUCH addresses with commas between them, the password of OUCH1, " +
			"and authority.pem for TLS")
	}
	order := ouch.Request{
		Type: ouch.EnterOrder, Symbol: ouch.MakeSymbol("XYZ1"), Side: ouch.SideBuy, Quantity: 100,
		Price: 10_0000, TimeInForce: ouch.TIFImmediate, // prices of shares have four implied decimals
		Display: ouch.DisplayVisible, Capacity: ouch.CapacityAgency, Sweep: 'N', Cross: ouch.CrossNone,
	}
	left := order.Quantity
	ctx, done := context.WithCancel(context.Background())
	report := func(_ *ouch.Initiator, _ uint64, r *ouch.Report, _ int64) {
		switch r.Type {
		case ouch.Executed:
			price := fmt.Sprintf("%d.%04d", r.Price/10_000, r.Price%10_000)
			fmt.Printf("filled %d at %s\n", r.Quantity, strings.TrimSuffix(price, "00"))
			left -= r.Quantity
		case ouch.Canceled:
			fmt.Println("not filled: cancelled")
			left -= r.Quantity
		case ouch.Rejected:
			log.Fatal("rejected: ", r.RejectReason)
		}
		if left == 0 {
			done()
		}
	}
	account, err := connect.OUCH(ctx, connect.Options{
		Addresses: strings.Split(os.Args[1], ","), TLS: trust(), OnReport: report,
		Credentials:  connect.Credentials{Username: "OUCH1", Password: os.Args[2]},
		AdoptNumbers: true, // Skip the reports of earlier runs, whose orders have ended.
	})
	if err != nil {
		log.Fatal(err)
	}
	defer account.Close()
	account.Do(func(i *ouch.Initiator, now int64) { _, err = i.Send(now, &order) })
	if err != nil {
		log.Fatal(err)
	}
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
