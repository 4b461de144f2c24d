package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/fasthttp/websocket"
	"github.com/nats-io/nats.go"
)

// subscribe sends a subscription on a new WebSocket, and waits for the first answer. It collects
// all messages by their type until the demo ends. The subscription named user is signed.
func (d *demo) subscribe(name, subscription string) error {
	var request map[string]any
	if err := json.Unmarshal([]byte(subscription), &request); err != nil {
		panic("steps.txt: " + err.Error())
	}
	if name == "user" && len(d.file.Keys) > 0 {
		for field, value := range d.file.Keys[0].login("GET", "/users/self/verify", "") {
			request[field] = value
		}
	}
	leader, err := d.leader()
	if err != nil {
		return err
	}
	conn, _, err := new(websocket.Dialer).DialContext(d.ctx, "ws://"+leader+"/ws", nil)
	if err != nil {
		return err
	}
	context.AfterFunc(d.ctx, func() { conn.Close() })
	read := func() error {
		var message map[string]any
		err := conn.ReadJSON(&message)
		if err == nil && (message["type"] != "error" || name == "wrong") { // a release may lack a channel
			d.seen.addValue(fmt.Sprintf("WebSocket %s %v: ", name, message["type"]), message)
		}
		return err
	}
	if err := errors.Join(conn.WriteJSON(request), conn.SetReadDeadline(time.Now().Add(timeout)), read(),
		conn.SetReadDeadline(time.Time{})); err != nil {
		return err
	}
	go func() {
		for read() == nil {
		}
	}()
	return nil
}

// readNATS collects the bridge's messages by their schema until the demo ends.
func (d *demo) readNATS() error {
	if d.file.NATS == "" {
		return errors.New("the demo has no NATS server")
	}
	conn, err := nats.Connect(d.file.NATS, nats.Timeout(timeout))
	if err != nil {
		return err
	}
	context.AfterFunc(d.ctx, conn.Close)
	_, err = conn.Subscribe("exchange.>", func(m *nats.Msg) {
		var message map[string]any
		if json.Unmarshal(m.Data, &message) == nil {
			d.seen.addValue(fmt.Sprintf("NATS %v: ", message["schema"]), message)
		}
	})
	return errors.Join(err, conn.Flush())
}
