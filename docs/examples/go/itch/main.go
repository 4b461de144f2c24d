// This program prints an instrument's trades from the ITCH 5.0 feed, day after day, until Ctrl-C.
package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"log"
	"math"
	"os"
	"strings"

	"exchange/connect"
	"exchange/marketdata/client"
	"exchange/marketdata/depth"
)

func main() {
	symbol, args := "XYZ1", os.Args[1:]
	if len(args) > 0 && !strings.Contains(args[0], ":") {
		symbol, args = args[0], args[1:]
	}
	if len(args) == 0 {
		log.Fatal("arguments: a symbol (default: XYZ1), the ITCH addresses of one or more replicas, " +
			"and authority.pem for TLS")
	}
	soup := &client.Soup{Addresses: args} // continues at the next address when a replica fails
	if last := len(args) - 1; strings.HasSuffix(args[last], ".pem") {
		soup.Addresses, soup.TLS = args[:last], trust(args[last])
	}
	var books *depth.Builder
	warned := false
	market := client.Market{
		Soup:  soup,
		Begun: func(b *depth.Builder, _ uint64) { books = b }, // each day has new books
		Ended: func() (goOn bool) { return true },
	}
	market.Handle = func(_ uint64, _ []byte, change *depth.Change) error {
		if change.Type == 'A' && books.Book(symbol) == nil && !warned {
			log.Printf("%s is not listed so far; give a symbol like ABC", symbol)
			warned = true
		}
		if change.Traded() && change.Book == books.Book(symbol) {
			d := change.Book.Decimals  // 4 for prices and 0 for quantities, unless the instrument has others
			shown := max(d.Price(), 0) // Decimals can be negative: with -3, the unit is 1,000.
			if d == 0 && change.Price%100 == 0 {
				shown = 2
			}
			fmt.Printf("trade %.*f at %.*f\n", max(d.Quantity(), 0), float64(change.Shares)/math.Pow10(d.Quantity()),
				shown, float64(change.Price)/math.Pow10(d.Price()))
		}
		if change.Type == 'B' && change.Book == books.Book(symbol) {
			fmt.Println("cancelled: the trade with the match number", change.Match)
		}
		return nil
	}
	log.Fatal(market.Run(context.Background()))
}

// trust returns the settings for TLS with the cluster's authority.pem.
func trust(file string) *tls.Config {
	pem, err := os.ReadFile(file)
	if err != nil {
		log.Fatal(err)
	}
	config, err := connect.Trust(pem)
	if err != nil {
		log.Fatal(err)
	}
	return config
}
