package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log"
	"os"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// place names an event. Only Key identifies it. Sequence says where to look for it first, and
// becomes wrong when the stream is repaired.
type place struct {
	Key      string
	Time     time.Time
	Sequence uint64
}

// event is a message of the bridge, with the fields that order events have.
type event struct {
	place
	Schema, Event, Symbol, Session, Account string

	ID           string  `json:"client_order_id"`
	OrderID      uint64  `json:"order_id"`
	LastQuantity decimal `json:"last_quantity"`
	LastPrice    decimal `json:"last_price"`
	Open, Fee    decimal

	// afterGap is true unless the stream's previous message was read too. newest is true if the
	// stream had no later message.
	afterGap, newest bool
}

// follow returns the stream's events. It closes the channel after a failure of NATS, because the
// stream may then be another one.
func follow(js jetstream.JetStream, from place) <-chan event {
	events := make(chan event)
	go func() {
		defer close(events)
		err := read(js, from, events)
		log.Printf("cannot read the stream: %v; trying again", err)
		time.Sleep(time.Second)
	}()
	return events
}

// read sends the events of all subjects, so that a missing sequence number shows a gap.
func read(js jetstream.JetStream, from place, events chan<- event) error {
	messages, err := subscribe(js, from)
	if err != nil {
		return err
	}
	defer messages.Stop()
	for previous := (jetstream.SequencePair{}); ; {
		m, err := messages.Next()
		if err != nil {
			return err
		}
		about, err := m.Metadata()
		check(err)
		if about.Sequence.Consumer != previous.Consumer+1 {
			return errors.New("the connection has lost a message")
		}
		var e event
		if m.Headers().Get("Exchange-Position") != "" { // Other publishers' messages get no key.
			check(json.Unmarshal(m.Data(), &e))
		}
		e.Sequence, e.newest = about.Sequence.Stream, about.NumPending == 0
		e.afterGap = previous.Stream == 0 || e.Sequence != previous.Stream+1
		previous = about.Sequence
		events <- e
	}
}

// subscribe begins at an event if the stream still has it at the same place, and otherwise at the
// stream's first message.
func subscribe(js jetstream.JetStream, from place) (jetstream.MessagesContext, error) {
	ctx := context.Background()
	stream, err := js.Stream(ctx, cmp.Or(os.Getenv("NATS_STREAM"), "EXCHANGE"))
	if err != nil {
		return nil, err
	}
	config := jetstream.ConsumerConfig{AckPolicy: jetstream.AckNonePolicy, MemoryStorage: true}
	m, err := stream.GetMsg(ctx, max(from.Sequence, 1))
	if err != nil && !errors.Is(err, jetstream.ErrMsgNotFound) {
		return nil, err
	}
	var found place
	if err == nil && json.Unmarshal(m.Data, &found) == nil && found.Key == from.Key {
		config.DeliverPolicy, config.OptStartSeq = jetstream.DeliverByStartSequencePolicy, m.Sequence
	}
	consumer, err := stream.CreateConsumer(ctx, config)
	if err != nil {
		return nil, err
	}
	return consumer.Messages(jetstream.PullHeartbeat(2 * time.Second))
}
