//go:build long || race

package server

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/replicaapi"
	"exchange/internal/testnet"

	"github.com/rs/zerolog"
)

// Only the loop may read the market. Under the race detector, this test fails if the status or the
// metrics read the funds from another goroutine.
func TestTheStatusIsReadWhileFundsMove(t *testing.T) {
	const deposits = 200
	r := runSingleReplica(t)
	client := replicaapi.NewClient(replicaapi.Options{Token: r.cfg.Token()})
	defer client.CloseIdleConnections()
	request := func(method, path string) {
		answer, err := client.Do(method, r.cfg.Members[0].HTTP, path, "", time.Minute)
		if err != nil || answer.StatusCode() != http.StatusOK {
			t.Errorf("%s %s: %v\n%v", method, path, err, answer)
		}
	}
	before := r.freshStatus().Commands

	ctx, stop := context.WithCancel(t.Context())
	var readers sync.WaitGroup
	for _, read := range []func(){
		func() { request(http.MethodGet, replicaapi.StatusPath) },
		func() { request(http.MethodGet, "/metrics") },
		// The detector treats the use of any socket as synchronization, which can hide a race. So
		// this reader uses no socket.
		func() {
			status := *r.status.Load()
			r.completeStatus(&status)
		},
	} {
		readers.Go(func() {
			for ctx.Err() == nil && !t.Failed() {
				read()
				time.Sleep(100 * time.Microsecond)
			}
		})
	}
	for n := 0; n < deposits && !t.Failed(); n++ {
		request(http.MethodPost, fmt.Sprint("/v1/deposit?participant=FIRM1&currency=USD&amount=1&transfer_id=t", n))
	}
	stop()
	readers.Wait()
	if !t.Failed() {
		testnet.Until(t, func() bool { return r.freshStatus().Commands >= before+deposits },
			"the status does not count the deposits")
	}
}

// runSingleReplica runs a cluster of one replica in the test's process, with a journal and daily
// records. It returns when the replica serves.
func runSingleReplica(t *testing.T) *Replica {
	t.Helper()
	free := func() string { return testnet.Address(t, "127.0.0.1") }
	cfg := config.Default()
	cfg.Dir, cfg.Provider = t.TempDir(), "tcp"
	cfg.KeepAwake, cfg.Realtime, cfg.Found = false, false, true
	cfg.Limits.Orders, cfg.Limits.ClientIDs, cfg.Journal.IDsInMemory = 1<<12, 1<<14, 1<<13
	cfg.Members = []config.Member{{ID: 1, Replication: free(), FIX: free(), OUCH: free(), HTTP: free()}}
	r, err := Open(&cfg, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- r.Run() }()
	t.Cleanup(func() {
		r.Stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	testnet.Until(t, func() bool {
		status := r.status.Load()
		return status != nil && status.Serving && status.ClusterVersion == book.NewestVersion
	}, "the replica does not serve")
	return r
}
