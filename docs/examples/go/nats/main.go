// This program prints the trades in a bridge's stream, with their cancels and corrections, until
// Ctrl-C. To book them, do as ../broker does, which also survives a repair of the stream.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

func main() {
	if len(os.Args) != 2 {
		log.Fatal("argument: the URL of a NATS server")
	}
	conn, err := nats.Connect(os.Args[1])
	check(err)
	js, err := jetstream.New(conn)
	check(err)
	consumer, err := js.OrderedConsumer(context.Background(), "EXCHANGE",
		jetstream.OrderedConsumerConfig{FilterSubjects: []string{"exchange.trades.>"}})
	check(err)
	messages, err := consumer.Messages()
	check(err)
	for seen := map[string]bool{}; ; {
		m, err := messages.Next()
		check(err)
		var trade struct {
			Key, Event, Symbol, Price string
			Quantity                  json.Number
		}
		check(json.Unmarshal(m.Data(), &trade))
		if seen[trade.Key] { // A refill repeats events.
			continue
		}
		seen[trade.Key] = true
		fmt.Printf("%s %s at %s in %s, key %s\n", trade.Event, trade.Quantity, trade.Price, trade.Symbol, trade.Key)
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
