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

// nats is a NATS server and a bridge, both in the demo's process. The stream is in memory, so a
// demo that continues a market publishes all kept days again, and a reset empties it.
type nats struct {
	server *server.Server
	dir    string
	cancel func()
	ended  chan struct{}
}

// startNATS starts them for the length of the round, if the demo is to have them.
func (r *round) startNATS() (err error) {
	if !r.options.NATS {
		return nil
	}
	d, ctx := r.cluster, r.ctx
	port := d.Reserved().Addr().(*net.TCPAddr).Port + natsOffset
	if l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port)); err == nil {
		l.Close()
	} else {
		port = server.RANDOM_PORT
	}
	n := &nats{ended: make(chan struct{})}
	n.dir, err = os.MkdirTemp("", "exchange-nats-")
	if err != nil {
		return fmt.Errorf("--nats: %w", err)
	}
	n.server, err = server.NewServer(&server.Options{Host: "127.0.0.1", Port: port, JetStream: true, StoreDir: n.dir,
		JetStreamMaxMemory: 4 * natsBytes, JetStreamMaxStore: 8 * natsBytes, NoSigs: true, NoLog: true})
	if err != nil {
		return errors.Join(fmt.Errorf("--nats: %w", err), os.Remove(n.dir))
	}
	ctx, n.cancel = context.WithCancel(ctx)
	n.server.Start()
	if !n.server.ReadyForConnections(time.Minute) {
		err = errors.New("--nats: the NATS server does not start; try another --base-port")
	} else {
		err = d.SetNATS(n.server.ClientURL())
	}
	if err != nil {
		close(n.ended)
		n.stop()
		return err
	}
	o := bridge.Options{URL: n.server.ClientURL(), MemoryBytes: natsBytes, Token: d.Base().Token}
	for _, replica := range slices.Backward(r.file.Replicas) {
		o.Replicas = append(o.Replicas, replica.HTTP)
	}
	go func() {
		defer close(n.ended)
		if err := bridge.Run(ctx, o); err != nil {
			r.options.Notice("the bridge to NATS has stopped: " + err.Error())
		}
	}()
	r.work.Go(func() {
		<-ctx.Done()
		n.stop()
	})
	return nil
}

// stop ends both, and removes the server's files.
func (n *nats) stop() {
	n.cancel()
	<-n.ended
	n.server.Shutdown()
	n.server.WaitForShutdown()
	_ = os.RemoveAll(n.dir)
}
