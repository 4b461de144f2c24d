package main

// #include "engine.h"
import "C"

import (
	"fmt"
	"math"
	"unsafe"

	"exchange/book"
)

// These are the kinds of message, with the values of message.kind in engine.h.
const (
	enter = iota
	cancel
	modify
)

// instrument and session are the numbers of the market's only instrument and only session.
const (
	instrument = 1
	session    = 1
)

// engine is a market with one instrument and one session, which sends all messages.
type engine struct {
	market *book.Market
	events []book.Event
	out    outbox
	names  names
	inSeq  uint64
	// commands has the messages that have already been translated into commands. The field next is
	// the index of the first command that has not been executed.
	commands []book.Command
	next     int
}

func newEngine(q *C.queue) *engine {
	limits := book.DefaultLimits()
	limits.Orders, limits.ClientIDs = 4<<20, 24<<20
	e := &engine{market: book.InitialMarket(limits), events: make([]book.Event, 0, 1<<12),
		names: newNames(), out: newOutbox(q), inSeq: 1}
	e.market.Touch(1<<20, 6<<20) // avoids page faults during the measurement
	room := C.touched_memory(C.size_t(translatedAtMost * unsafe.Sizeof(book.Command{})))
	e.commands = unsafe.Slice((*book.Command)(room), translatedAtMost)[:0]
	logon := book.Command{Kind: book.Logon, Session: session, InSeq: e.inSeq}
	logon.SetLogonTerms(book.LogonTerms{Heartbeat: 30})
	for _, c := range []book.Command{
		{Kind: book.SystemEvent, Code: book.StartOfMessages},
		{Kind: book.ListInstrument, ClientID: book.MakeClientID("BENCH"), Price: 1, Qty: 1},
		{Kind: book.AddParticipant, ClientID: book.MakeClientID("TRADER")},
		{Kind: book.AddSession, ClientID: book.MakeClientID("TRADER>BENCH"),
			OrigID: book.MakeClientID("TRADER"), Protocol: book.FIX},
		{Kind: book.SystemEvent, Code: book.StartOfSystemHours},
		{Kind: book.SystemEvent, Code: book.StartOfMarketHours},
		logon,
	} {
		e.market.Apply(&c, e.events)
	}
	return e
}

// translatedAtMost is how many messages can be translated in advance. It is more than any scenario
// of the benchmark has. Further messages are translated when they are handled.
const translatedAtMost = 1 << 21

var requestPrefix = book.MakeClientID("request ")

// translate converts a message into a command, and appends it to e.commands if there is room. It
// does not read the market, so it can run before earlier messages are executed.
func (e *engine) translate(kind uint8, r *C.request) {
	if len(e.commands) == cap(e.commands) {
		return
	}
	e.inSeq++
	e.commands = e.commands[:len(e.commands)+1]
	c, order := &e.commands[len(e.commands)-1], uint64(r.order)
	*c = book.Command{Session: session, Epoch: 1, InSeq: e.inSeq}
	switch kind {
	case enter:
		c.Kind, c.Instrument = book.Enter, instrument
		c.Side, c.TIF = book.Side(r.side), book.TimeInForce(r.immediate_or_cancel) // Day is 0
		c.Price, c.Qty = int64(r.price), int64(r.quantity)
		e.names.put(&c.ClientID, order)
	case cancel:
		c.Kind, c.ClientID = book.Cancel, requestPrefix
		putRequest(&c.ClientID, e.inSeq)
		e.names.find(&c.OrigID, order)
	case modify:
		c.Kind, c.Flags = book.Replace, book.Requeue
		c.Price, c.Qty = int64(r.price), int64(r.quantity)
		e.names.find(&c.OrigID, order)
	}
}

// handle executes one message. When it returns, the benchmark can read the message's reports.
func (e *engine) handle(kind uint8, r *C.request) {
	if e.next == len(e.commands) {
		e.commands, e.next = e.commands[:0], 0
		e.translate(kind, r)
	}
	c := &e.commands[e.next]
	e.next++
	if kind == modify { // the message has the new open quantity, but a Replace needs the total quantity
		if filled := e.names.of(&c.OrigID).filled; filled != 0 {
			c.Qty += filled
		}
	}
	e.events = e.market.Apply(c, e.events[:0])
	for i := range e.events {
		e.report(kind, r, &e.events[i])
	}
	e.out.publish()
}

// report converts one of the book's events into a report for the benchmark, if the event needs one.
// It also records the filled quantities of resting orders.
func (e *engine) report(kind uint8, r *C.request, event *book.Event) {
	side := uint8(event.Side)
	switch event.Kind {
	case book.Accepted:
		e.out.put(C.accepted, r, side, event.Price, event.Qty)
	case book.Replaced:
		e.out.put(C.modified, r, side, event.Price, event.Leaves)
	case book.Cancelled:
		e.out.put(C.cancelled, r, side, event.Price, event.Qty-event.Cum)
	case book.CancelRejected:
		if kind == modify {
			e.out.put(C.modify_rejected, r, 0, 0, 0)
		} else {
			e.out.put(C.cancel_rejected, r, 0, 0, 0)
		}
	case book.Filled:
		if !event.Resting {
			return // each trade is reported once, from the resting order's event
		}
		maker := e.names.of(&event.ClientID)
		maker.filled = event.Cum
		e.out.putTrade(r, maker.order, event.LastPrice, event.LastQty)
	case book.Rested:
		e.names.of(&event.ClientID).filled = event.Cum
	case book.Rejected:
		panic(fmt.Sprintf("order %d, %d at %d, was refused for reason %d", r.order, r.quantity, r.price, event.Reason))
	}
}

// openAt returns the open quantity at a price on one side of the book.
func (e *engine) openAt(price int64, side book.Side) int64 {
	for _, l := range e.market.Depth(instrument, side, math.MaxInt, nil) {
		if l.Price == price {
			return l.Qty
		}
	}
	return 0
}
