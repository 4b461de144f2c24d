// This program buys 100 XYZ1 at 10.00 over OUCH 5.0, immediate or cancel, and prints the fills.
package main

import (
	"fmt"
	"log"
	"net"
	"os"
	"time"

	"exchange/ouch"
)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("arguments: a replica's OUCH address, and the password of OUCH1")
	}
	conn, err := net.Dial("tcp", os.Args[1])
	check(err)
	defer conn.Close()

	order := ouch.Request{
		Type: ouch.EnterOrder, Symbol: ouch.MakeSymbol("XYZ1"), Side: ouch.SideBuy, Quantity: 100,
		Price: 10_0000, TimeInForce: ouch.TIFImmediate, // prices of shares have four implied decimals
		Display: ouch.DisplayVisible, Capacity: ouch.CapacityAgency, Sweep: 'N', Cross: ouch.CrossNone,
	}
	left := order.Quantity
	report := func(_ uint64, r *ouch.Report) {
		switch r.Type {
		case ouch.Executed:
			fmt.Printf("filled %d at %.2f\n", r.Quantity, float64(r.Price)/10_000)
			left -= r.Quantity
		case ouch.Canceled:
			fmt.Println("not filled: cancelled")
			left -= r.Quantity
		case ouch.Rejected:
			log.Fatal("rejected: ", r.RejectReason)
		}
	}
	// An Initiator has no socket and no clock: the caller moves the bytes and passes the time.
	account := ouch.NewInitiator(ouch.InitiatorConfig{Username: "OUCH1", Password: os.Args[2], OnReport: report})
	account.Connected(now())
	for buf, sent := make([]byte, 4096), false; left > 0; {
		if account.Ready() && !sent { // logged in, and the next free UserRefNum is known
			_, err := account.Send(now(), &order)
			check(err)
			sent = true
		}
		n, err := conn.Write(account.Bytes())
		check(err)
		account.Sent(n)
		n, err = conn.Read(buf)
		check(err)
		check(account.Receive(now(), buf[:n]))
	}
}

func now() int64 { return time.Now().UnixNano() }

func check(err error) {
	if err != nil {
		log.Fatalf("%v: check the password, and that this replica is the leader", err)
	}
}
