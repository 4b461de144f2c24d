// This program is a small back end of a broker. It keeps its customers' money and shares, enters
// their orders in XYZ1 over REST, and settles their trades from the bridge's stream. It reads one
// request from each line of its input, and runs until Ctrl-C:
//
//	ID deposit CUSTOMER SHARES DOLLARS
//	ID buy|sell CUSTOMER SHARES PRICE
//
// A request with a known ID has no effect. The environment's NATS_STREAM names the stream, if it is
// not EXCHANGE. docs/venue/omnibus.md explains the steps.
package main

import (
	"bufio"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const symbol, product = "XYZ1", "XYZ1-USD"

func main() {
	if len(os.Args) < 5 {
		log.Fatal("arguments: the file of the books, the file of the API key, the URL of NATS, and the replicas' URLs")
	}
	b, x := openBooks(os.Args[1]), newExchange(os.Args[2], os.Args[4:])
	conn, err := nats.Connect(os.Args[3], nats.MaxReconnects(-1))
	check(err)
	js, err := jetstream.New(conn)
	check(err)
	for lines := readLines(); ; {
		run(b, x, follow(js, b.Last), lines)
	}
}

// run settles events until their channel is closed. It serves requests only while the books are up
// to date with the stream.
func run(b *books, x *exchange, events <-chan event, lines <-chan string) {
	var requests <-chan string
	for {
		select {
		case line := <-requests:
			if err := serve(b, x, strings.Fields(line)); err != nil {
				fmt.Printf("not understood: %q: %v\n", line, err)
			}
		case e, open := <-events:
			if !open {
				return
			}
			b.take(e, "web:"+x.key.Participant)
			if !b.joined && (e.afterGap || requests != nil) {
				log.Printf("requests wait until the stream shows the event %s", b.Last.Key)
			}
			if !b.joined {
				requests = nil
			} else if e.newest && requests == nil {
				enterUnanswered(b, x)
				requests = lines
			}
		}
	}
}

// enterUnanswered repeats the orders of a killed run that the stream has not shown.
func enterUnanswered(b *books, x *exchange) {
	for id, o := range b.Orders {
		if !o.Answered {
			b.answer(id, x.enter(id, o))
		}
	}
}

// serve carries out a customer's request. It returns an error if the request is malformed.
func serve(b *books, x *exchange, words []string) error {
	if len(words) != 5 {
		return errors.New("a request has five words")
	}
	id, verb, customer := words[0], words[1], words[2]
	shares, err := parseDecimal(words[3])
	if err != nil {
		return err
	}
	amount, err := parseDecimal(words[4])
	switch {
	case err != nil:
		return err
	case shares.isNegative() || amount.isNegative():
		return errors.New("a number is negative")
	case b.Requests[id]:
	case verb == "deposit":
		b.deposit(id, customer, assets{Cents: cents(amount), Shares: shares})
	case verb == "buy" || verb == "sell":
		o := &order{Customer: customer, Side: verb, Size: shares, Price: cents(amount)}
		if b.reserve(id, o) {
			b.answer(id, x.enter(id, o))
		}
	default:
		return errors.New("the actions are deposit, buy and sell")
	}
	return nil
}

func readLines() <-chan string {
	lines := make(chan string)
	go func() {
		input := bufio.NewScanner(os.Stdin)
		for input.Scan() {
			lines <- input.Text()
		}
		check(input.Err())
	}()
	return lines
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
