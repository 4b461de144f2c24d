package main

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"exchange/consensus/replica"
	"exchange/internal/replicate/cluster"
	"exchange/kv"
)

func openClient(t *testing.T, c *cluster.Cluster, first int) *kv.Client {
	t.Helper()
	var addresses []string
	for i := range c.Members {
		addresses = append(addresses, c.Members[(first+i)%len(c.Members)].Clients)
	}
	client, err := kv.Open(addresses, kv.Options{Timeout: patience})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

func TestStore(t *testing.T) {
	for _, provider := range []string{"shm", "tcp"} {
		t.Run(provider, func(t *testing.T) {
			if err := replica.CanRun(provider); err != nil {
				t.Skip(err)
			}
			c, _ := start(t, cluster.Options{Application: "kv", Provider: provider})
			for i := range c.Members {
				client := openClient(t, c, i)
				long := bytes.Repeat([]byte{byte(i)}, kv.MaxValue)
				if err := client.Put(kv.Key("long"), long); err != nil {
					t.Fatal(err)
				}
				if value, found, err := client.Get(kv.Key("long")); err != nil || !found || !bytes.Equal(value, long) {
					t.Fatalf("%d bytes, %v, %v", len(value), found, err)
				}
				if err := client.Put(kv.Key("long"), append(long, 0)); !errors.Is(err, kv.ErrValue) {
					t.Errorf("a value that is too long: %v", err)
				}
				requests := make([]kv.Request, 1000)
				for n := range requests {
					requests[n] = kv.Request{Kind: kv.KindPut, Key: kv.Key(fmt.Sprint(n % 10)), Value: fmt.Append(nil, n)}
				}
				if err := client.Do(requests); err != nil {
					t.Fatal(err)
				}
				if value, _, err := client.Get(kv.Key("7")); err != nil || string(value) != "997" {
					t.Errorf("%s, %v", value, err)
				}
			}
			equal(t, c)
		})
	}
}
