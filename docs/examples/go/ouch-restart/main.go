// Each run of this program bids for 100 XYZ2 at 10.00 over OUCH, and books the fills of all its
// runs until Ctrl-C. You may kill it at any moment. Its arguments are the replicas' OUCH addresses.
// EXCHANGE_PASSWORD has the password of OUCH1, and EXCHANGE_AUTHORITY the text of authority.pem.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"

	"exchange/connect"
	"exchange/ouch"
)

func main() {
	ctx, _ := signal.NotifyContext(context.Background(), os.Interrupt)
	o := connect.Options{Addresses: os.Args[1:], StateFile: "ouch.state", Number: 1} // Without a state, read all.
	o.Username, o.Password = "OUCH1", os.Getenv("EXCHANGE_PASSWORD")
	if authority := os.Getenv("EXCHANGE_AUTHORITY"); authority != "" {
		config, err := connect.Trust([]byte(authority))
		if err != nil {
			log.Fatal(err)
		}
		o.TLS = config
	}
	o.OnReport = func(_ *ouch.Initiator, _ uint64, r *ouch.Report, _ int64) {
		if r.Type == ouch.Executed { // A fill that comes again gets the same file.
			name := fmt.Sprintf("fill-%d-%d", r.Match, r.UserRefNum)
			if err := os.WriteFile(name, fmt.Appendln(nil, r.Quantity, r.Price), 0o600); err != nil {
				log.Fatal(err)
			}
		} else if r.Type == ouch.Rejected {
			log.Println(r.UserRefNum, r.RejectReason)
		}
	}
	o.OnSessionEnd = func(unanswered []ouch.Request) { log.Println("requests in doubt:", len(unanswered)) }
	account, err := connect.OUCH(ctx, o)
	if err != nil {
		log.Fatal(err)
	}
	context.AfterFunc(ctx, account.Close)
	order := ouch.Request{Type: ouch.EnterOrder, Symbol: ouch.MakeSymbol("XYZ2"), Side: ouch.SideBuy,
		Quantity: 100, Price: 10_0000, TimeInForce: ouch.TIFDay,
		Display: ouch.DisplayVisible, Capacity: ouch.CapacityAgency, Sweep: 'N', Cross: ouch.CrossNone}
	account.Do(func(i *ouch.Initiator, now int64) { _, err = i.Send(now, &order) })
	fmt.Println("taken:", err == nil)
	<-account.Done()
	log.Println(account.Err())
}
