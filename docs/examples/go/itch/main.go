// This program prints the day's trades in XYZ1 from the ITCH 5.0 feed, until Ctrl-C.
package main

import (
	"context"
	"fmt"
	"log"
	"math"
	"os"

	"exchange/marketdata/client"
	"exchange/marketdata/depth"
)

func main() {
	if len(os.Args) < 2 {
		log.Fatal("arguments: the ITCH addresses of one or more replicas")
	}
	books := depth.NewBuilder()
	feed := client.Soup{Addresses: os.Args[1:]} // continues at the next address when a replica fails
	log.Fatal(feed.Run(context.Background(), func(_ uint64, message []byte) error {
		change, err := books.ApplyBytes(message)
		if err == nil && change.Traded() && change.Book == books.Book("XYZ1") {
			d := change.Book.Decimals  // 4 for prices and 0 for quantities, unless the instrument has others
			shown := max(d.Price(), 0) // Decimals can be negative: with -3, the unit is 1,000.
			if d == 0 {
				shown = 2
			}
			fmt.Printf("trade %.*f at %.*f\n", max(d.Quantity(), 0), float64(change.Shares)/math.Pow10(d.Quantity()),
				shown, float64(change.Price)/math.Pow10(d.Price()))
		}
		return err
	}))
}
