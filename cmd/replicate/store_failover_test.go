//go:build long

package main

import (
	"fmt"
	"testing"
	"time"

	"exchange/internal/replicate/cluster"
	"exchange/kv"
)

// A get that is sent again to the next leader does not see the put that follows it.
func TestStoreKeepsTheOrderOfRequests(t *testing.T) {
	c, s := start(t, cluster.Options{Application: "kv"})
	client, k, n := openClient(t, c, 0), kv.Key("count"), 0
	if err := client.Put(k, []byte("0")); err != nil {
		t.Fatal(err)
	}
	for range 10 {
		killed := make(chan struct{})
		time.AfterFunc(10*time.Millisecond, func() {
			c.Kill(s.Leader)
			close(killed)
		})
		for over := false; !over; {
			select {
			case <-killed:
				over = true
			default:
			}
			var requests []kv.Request
			for i := range kv.Window {
				requests = append(requests, kv.Request{Kind: kv.KindGet, Key: k},
					kv.Request{Kind: kv.KindPut, Key: k, Value: fmt.Append(nil, n+i+1)})
			}
			if err := client.Do(requests); err != nil {
				t.Fatal(err)
			}
			for i := range kv.Window {
				if got := string(requests[2*i].Value); got != fmt.Sprint(n+i) {
					t.Fatalf("the get after the put of %d read %s", n+i, got)
				}
			}
			n += kv.Window
		}
		if err := c.Restart(s.Leader); err != nil {
			t.Fatal(err)
		}
		s = ready(t, c)
	}
}

// A key that was put is there when it is deleted, and only once, whenever the leader dies.
func TestStoreExecutesOnce(t *testing.T) {
	c, s := start(t, cluster.Options{Application: "kv"})
	client := openClient(t, c, 0)
	for range 3 {
		killed := make(chan struct{})
		go func() {
			defer close(killed)
			time.Sleep(20 * time.Millisecond)
			c.Kill(s.Leader)
		}()
		for n, over := 0, false; !over; n++ {
			select {
			case <-killed:
				over = n%100 == 0
			default:
			}
			k := kv.Key(fmt.Sprint(n))
			requests := []kv.Request{{Kind: kv.KindPut, Key: k}, {Kind: kv.KindDelete, Key: k}, {Kind: kv.KindDelete, Key: k}}
			if err := client.Do(requests); err != nil {
				t.Fatal(err)
			}
			if requests[0].Found || !requests[1].Found || requests[2].Found {
				t.Fatalf("put, delete, delete found %v, %v, %v", requests[0].Found, requests[1].Found, requests[2].Found)
			}
		}
		if err := c.Restart(s.Leader); err != nil {
			t.Fatal(err)
		}
		s = ready(t, c)
	}
	equal(t, c)
}
