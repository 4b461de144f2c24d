// This program makes a market in the instruments S1 to S100. Ten times a second, it moves all its
// 200 quotes with one message. When its protection trips, it waits for a second, and then resets
// it. A halt or a failover needs no code, because each message states all quotes anew.
//
// Its arguments are the replicas' FIX addresses. EXCHANGE_PASSWORD has the password of CLIENT1, and
// EXCHANGE_AUTHORITY the text of authority.pem if the exchange uses TLS.
package main

import (
	"context"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"os/signal"
	"time"

	"exchange/book"
	"exchange/connect"
	"exchange/fix"
)

const (
	instruments = 100
	size        = 10
	tick        = 100 // 0.01, in units of 1/10,000
	pause       = int64(time.Second)
)

// maker needs no lock, because the session never runs a callback and Do at the same time.
type maker struct {
	quotes fix.Quotes
	// resumeAt is the end of the pause after a trip, or 0.
	resumeAt int64
	// The fields failed and why describe the failed sides of the message that is being answered.
	failed int
	why    string
	status string
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	m := &maker{quotes: fix.Quotes{ID: []byte("all")}}
	for n := 1; n <= instruments; n++ {
		m.quotes.Entries = append(m.quotes.Entries, fix.Quote{Symbol: fmt.Append(nil, "S", n)})
	}
	// A real maker sets StateFile in place of AdoptNumbers, so that it misses no fill at a restart.
	o := connect.Options{Addresses: os.Args[1:], AdoptNumbers: true, OnReceived: m.receive}
	o.Sender, o.Target = "CLIENT1", "EXCHANGE"
	o.Username, o.Password = "CLIENT1", os.Getenv("EXCHANGE_PASSWORD")
	o.OnDown = func(reason string) { m.show("disconnected: " + reason) }
	if authority := os.Getenv("EXCHANGE_AUTHORITY"); authority != "" {
		config, err := connect.Trust([]byte(authority))
		if err != nil {
			log.Fatal(err)
		}
		o.TLS = config
	}
	session, err := connect.FIX(ctx, o)
	if err != nil {
		log.Fatal(err)
	}
	defer session.Close() // The exchange then deletes the quotes.
	for every := time.Tick(100 * time.Millisecond); ctx.Err() == nil; <-every {
		if session.Up() {
			session.Do(m.requote)
		}
	}
}

// requote sends new prices for all instruments. Your pricing model replaces the random numbers.
func (m *maker) requote(i *fix.Initiator, now int64) {
	if now < m.resumeAt {
		return
	}
	for n := range m.quotes.Entries {
		q, middle := &m.quotes.Entries[n], 10_0000+tick*rand.Int64N(10)
		q.BidPx, q.BidSize, q.OfferPx, q.OfferSize = middle-2*tick, size, middle+2*tick, size
	}
	m.quotes.ResetProtection, m.resumeAt = m.resumeAt != 0, 0
	i.MassQuote(now, &m.quotes)
}

func (m *maker) receive(_ *fix.Initiator, r *fix.Received, now int64) {
	switch {
	case r.Duplicate:
	case r.ExecType == 'F': // The ClOrdID of a quote is its symbol, unless the entry has an ID.
		fmt.Println("filled", r.LastQty, r.ClOrdID.Text(), "at", fix.FormatPrice(r.LastPx))
	case r.Text == book.ProtectionTripped.String():
		m.resumeAt, m.failed, m.why = now+pause, 0, ""
		m.show("protection has tripped")
	case r.Is("b") && r.OrigClOrdID.Text() != "":
		m.failed, m.why = m.failed+1, "; "+r.Text
	case r.Is("b") && r.Reason == -1:
		m.show(fmt.Sprint("quoting ", 2*instruments-m.failed, " sides", m.why))
		m.failed, m.why = 0, ""
	case r.Is("b"), r.Is("j"), r.Is("3"):
		m.show("not quoting: " + r.Text)
	}
}

// show prints the status if it has changed.
func (m *maker) show(status string) {
	if status != m.status {
		m.status = status
		fmt.Println(status)
	}
}
