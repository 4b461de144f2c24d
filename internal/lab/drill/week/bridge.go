package week

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"exchange/internal/wait"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
)

// stream is a NATS server in the drill's process, and what has been read of the bridge's stream.
type stream struct {
	server    *server.Server
	conn      *nats.Conn
	jetStream nats.JetStreamContext
	read      uint64 // the last sequence number
	published books
}

func (s *stream) open(dir string, timeout time.Duration) (err error) {
	s.server, err = server.NewServer(&server.Options{Host: "127.0.0.1", Port: server.RANDOM_PORT, JetStream: true,
		StoreDir: dir, NoSigs: true, NoLog: true})
	if err != nil {
		return err
	}
	s.server.Start()
	if !s.server.ReadyForConnections(timeout) {
		return errors.New("the NATS server does not start")
	}
	s.conn, err = nats.Connect(s.server.ClientURL(), nats.Timeout(timeout))
	if err == nil {
		s.jetStream, err = s.conn.JetStream()
	}
	return err
}

func (s *stream) close() {
	s.conn.Close()
	if s.server != nil {
		s.server.Shutdown()
		s.server.WaitForShutdown()
	}
}

// fetch reads the new messages. They have the fields of the exports' rows.
func (s *stream) fetch() {
	for ; ; s.read++ {
		m, err := s.jetStream.GetMsg("EXCHANGE", s.read+1)
		if err != nil {
			return
		}
		var fields map[string]json.RawMessage
		_ = json.Unmarshal(m.Data, &fields) // The comparison finds a malformed message.
		row := csvRow{}
		for name, value := range fields {
			var text string // It stays empty for null.
			if json.Unmarshal(value, &text) != nil {
				text = string(value)
			}
			row[name] = text
		}
		if strings.HasPrefix(m.Subject, "exchange.trades.") {
			s.published.trades = append(s.published.trades, row)
		} else if strings.HasPrefix(m.Subject, "exchange.ledger.") {
			s.published.ledger = append(s.published.ledger, row)
		}
	}
}

// compareBridge runs a bridge until its stream is as long as the exports, and then kills it. So
// each evening's bridge has to continue after all that has happened to the replicas meanwhile.
func (l *life) compareBridge(ctx context.Context, exported books) error {
	s, want := &l.stream, exported.rows()
	if s.server == nil {
		if err := s.open(l.scratch, l.o.Patience); err != nil {
			return err
		}
	}
	running, kill := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() {
		_, err := l.operate(running, "bridge", "nats", "-c", l.cluster.Config(1), "--nats", s.server.ClientURL(),
			"--only", "trades,ledger")
		ended <- err
	}()
	for len(ended) == 0 && len(s.published.rows()) < len(want) {
		wait.Sleep(ctx, 3*surveyEvery)
		s.fetch()
	}
	kill()
	l.agree(checkBridge, fmt.Sprintf("the bridge [%v]", <-ended), s.published.rows(), "the exports", want)
	return nil
}
