//go:build long

package main

import (
	"encoding/json"
	"io"
	"net"
	"testing"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/replicate/cluster"
	"exchange/kv"
	"exchange/kv/memory"
)

// greetStore begins a session without the package kv, and returns the place of its memory.
func greetStore(t *testing.T, address string, session uint64) (*net.TCPConn, memory.Place) {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(patience))
	var welcome kv.Welcome
	if err = json.NewEncoder(conn).Encode(kv.Hello{Session: session, Next: 1}); err == nil {
		err = json.NewDecoder(conn).Decode(&welcome)
	}
	if err != nil || welcome.Refused != "" {
		t.Fatal(welcome.Refused, err)
	}
	return conn.(*net.TCPConn), welcome.Place
}

// openStoreMemory waits until both sides are connected, or the leader has given up its side.
func openStoreMemory(t *testing.T, place memory.Place) *memory.Link {
	t.Helper()
	link, err := memory.Open(place, memory.Client)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(link.Close)
	for until := time.Now().Add(time.Second); time.Now().Before(until); time.Sleep(time.Millisecond) {
		if ready, err := link.Poll(); ready || err != nil {
			break
		}
	}
	return link
}

// A client that disappears while it connects, or sends a wrong request, costs only its session.
func TestStoreSurvivesWrongClients(t *testing.T) {
	if err := replica.CanRun("shm"); err != nil {
		t.Skip(err)
	}
	c, s := start(t, cluster.Options{Application: "kv", Provider: "shm"})
	address := c.Members[s.Leader-1].Clients
	conn, place := greetStore(t, address, 1)
	_ = conn.SetLinger(0) // a reset, so that the leader's next write fails
	conn.Close()
	openStoreMemory(t, place)

	for n, wrong := range []struct {
		kind   byte
		length int
	}{{kv.KindGet, 0}, {kv.KindPut, memory.KeySize - 1}, {kv.KindDelete, memory.MaxBody}, {0, memory.KeySize}, {15, 0}} {
		conn, place := greetStore(t, address, uint64(2+n))
		link := openStoreMemory(t, place)
		if err := json.NewDecoder(conn).Decode(new(kv.Welcome)); err != nil {
			t.Fatal(err)
		}
		if err := link.Send(1, wrong.kind, wrong.length); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadAll(conn); err != nil {
			t.Fatalf("%+v: the leader does not close the connection: %v", wrong, err)
		}
	}
	if err := openClient(t, c, 0).Put(kv.Key("after"), []byte("1")); err != nil {
		t.Fatal(err)
	}
	ready(t, c)
	equal(t, c)
}
