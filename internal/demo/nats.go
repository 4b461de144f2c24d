package demo

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"time"

	"exchange/internal/bridge"

	"github.com/nats-io/nats-server/v2/server"
)

const (
	// natsOffset is the NATS server's port above the demo's base.
	natsOffset = 90
	// natsBytes bounds the stream, which drops its oldest messages then.
	natsBytes = 128 << 20
)

// NATS is a NATS server and a bridge, both in the demo's process. The stream is in memory, so a
// demo that continues a market publishes all kept days again.
type NATS struct {
	URL    string
	server *server.Server
	dir    string
	cancel func()
	ended  chan struct{}
}

// StartNATS starts them. notice gets the error with which the bridge ends.
func (d *Demo) StartNATS(ctx context.Context, notice func(string)) (_ *NATS, err error) {
	port := d.Reserved().Addr().(*net.TCPAddr).Port + natsOffset
	if l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port)); err == nil {
		l.Close()
	} else {
		port = server.RANDOM_PORT
	}
	n := &NATS{ended: make(chan struct{})}
	if n.dir, err = os.MkdirTemp("", "exchange-nats-"); err != nil {
		return nil, fmt.Errorf("--nats: %w", err)
	}
	n.server, err = server.NewServer(&server.Options{Host: "127.0.0.1", Port: port, JetStream: true, StoreDir: n.dir,
		JetStreamMaxMemory: 4 * natsBytes, JetStreamMaxStore: 8 * natsBytes, NoSigs: true, NoLog: true})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("--nats: %w", err), os.Remove(n.dir))
	}
	ctx, n.cancel = context.WithCancel(ctx)
	if n.server.Start(); !n.server.ReadyForConnections(time.Minute) {
		err = errors.New("--nats: the NATS server does not start; try another --base-port")
	} else {
		n.URL = n.server.ClientURL()
		err = d.SetNATS(n.URL)
	}
	if err != nil {
		close(n.ended)
		n.Stop()
		return nil, err
	}
	o := bridge.Options{URL: n.URL, MemoryBytes: natsBytes}
	for _, r := range slices.Backward(d.Describe().Replicas) {
		o.Replicas = append(o.Replicas, r.HTTP)
	}
	go func() {
		defer close(n.ended)
		if err := bridge.Run(ctx, o); err != nil {
			notice("the bridge to NATS has stopped: " + err.Error())
		}
	}()
	return n, nil
}

// Stop ends both, and removes the server's files.
func (n *NATS) Stop() {
	n.cancel()
	<-n.ended
	n.server.Shutdown()
	n.server.WaitForShutdown()
	_ = os.RemoveAll(n.dir)
}
