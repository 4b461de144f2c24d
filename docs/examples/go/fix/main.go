// This program buys 100 XYZ1 at 10.00 over FIX 4.4, immediate or cancel, and prints the fills.
package main

import (
	"fmt"
	"log"
	"net"
	"os"
	"time"

	"exchange/book"
	"exchange/fix"
)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("arguments: a replica's FIX address, and the password of CLIENT1")
	}
	conn, err := net.Dial("tcp", os.Args[1])
	check(err)
	defer conn.Close()

	// An Initiator has no socket and no clock: the caller moves the bytes and passes the time.
	session := fix.NewInitiator(fix.InitiatorConfig{
		Sender: "CLIENT1", Target: "EXCHANGE", Username: "CLIENT1", Password: os.Args[2], ResetOnLogon: true,
	})
	session.Connect(now())
	id := fmt.Sprint(now())
	session.NewOrderSingle(now(), &fix.Order{
		ClOrdID: []byte(id), Symbol: []byte("XYZ1"), Side: book.Buy, Qty: 100,
		Type: book.Limit, Price: 10_0000, TIF: book.ImmediateOrCancel, // four implied decimals: see SetDecimals
	})
	for buf := make([]byte, 4096); ; {
		n, err := conn.Write(session.Bytes())
		check(err)
		session.Sent(n)
		n, err = conn.Read(buf)
		check(err)
		session.Receive(now(), buf[:n])
		for _, m := range session.Received() {
			switch {
			case m.Is("8") && m.ClOrdID.Text() != id: // a report that an earlier connection has not confirmed
				continue
			case m.ExecType == 'F':
				fmt.Printf("filled %d at %.2f\n", m.LastQty, float64(m.LastPx)/10_000)
			case m.ExecType == '4':
				fmt.Println("not filled: cancelled")
			case m.Text != "": // a reject or a Logout
				log.Fatal("refused: ", m.Text)
			case m.Is("5"):
				return
			}
			if m.Is("8") && m.LeavesQty == 0 {
				session.Logout(now()) // Waiting for the answer confirms the reports.
			}
		}
	}
}

func now() int64 { return time.Now().UnixNano() }

func check(err error) {
	if err != nil {
		log.Fatalf("%v: check the password, and that this replica is the leader", err)
	}
}
