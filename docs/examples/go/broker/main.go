// This program is a small back end of a broker. It keeps its customers' money and shares, enters
// their orders in XYZ1 over REST, and settles their trades from the bridge's stream. It reads one
// request from each line of its input, and runs until Ctrl-C:
//
//	ID deposit CUSTOMER SHARES DOLLARS
//	ID buy|sell CUSTOMER SHARES PRICE
//
// A request with a known ID has no effect. docs/venue/omnibus.md explains the steps.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const symbol, product = "XYZ1", "XYZ1-USD"

func main() {
	if len(os.Args) < 5 {
		log.Fatal("arguments: the file of the books, the file of the API key, the URL of NATS, and the replicas' URLs")
	}
	b, x := openBooks(os.Args[1]), newExchange(os.Args[2], os.Args[4:])
	events := follow(os.Args[3], b.Sequence)
	for id, o := range b.Orders {
		if !o.Answered { // The last run was killed, before or after it sent this order.
			b.answer(id, x.enter(id, o))
		}
	}
	for lines := readLines(); ; {
		select {
		case line := <-lines:
			serve(b, x, line)
		case e := <-events:
			if e.Session == "web:"+x.key.Participant {
				b.settle(e)
			}
		}
	}
}

// serve carries out a customer's request.
func serve(b *books, x *exchange, line string) {
	var id, verb, customer, dollars string
	var shares uint16
	_, err := fmt.Sscan(line, &id, &verb, &customer, &shares, &dollars)
	amount, valid := cents(dollars)
	switch {
	case err != nil || !valid || verb != "deposit" && verb != "buy" && verb != "sell":
		fmt.Printf("not understood: %q\n", line)
	case b.Requests[id]:
	case verb == "deposit":
		b.deposit(id, customer, assets{Cents: amount, Shares: int64(shares)})
	default:
		o := &order{Customer: customer, Side: verb, Size: int64(shares), Price: amount}
		if b.reserve(id, o) {
			b.answer(id, x.enter(id, o))
		}
	}
}

func readLines() <-chan string {
	lines := make(chan string)
	go func() {
		for input := bufio.NewScanner(os.Stdin); input.Scan(); {
			lines <- input.Text()
		}
	}()
	return lines
}

// event is an order event of the bridge, with its sequence number in the stream.
type event struct {
	sequence       uint64
	Event, Session string
	ID             string `json:"client_order_id"`
	Open           int64
	LastQuantity   int64  `json:"last_quantity"`
	LastPrice      string `json:"last_price"`
}

// follow returns the order events that come after a sequence number.
func follow(url string, after uint64) <-chan event {
	conn, err := nats.Connect(url, nats.MaxReconnects(-1))
	check(err)
	js, err := jetstream.New(conn)
	check(err)
	consumer, err := js.OrderedConsumer(context.Background(), "EXCHANGE", jetstream.OrderedConsumerConfig{
		FilterSubjects: []string{"exchange.orders." + symbol},
		DeliverPolicy:  jetstream.DeliverByStartSequencePolicy, OptStartSeq: after + 1})
	check(err)
	events := make(chan event)
	_, err = consumer.Consume(func(m jetstream.Msg) {
		about, err := m.Metadata()
		check(err)
		e := event{sequence: about.Sequence.Stream}
		check(json.Unmarshal(m.Data(), &e))
		events <- e
	})
	check(err)
	return events
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
