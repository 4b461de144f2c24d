package tcp

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"exchange/internal/handshake"
	"exchange/internal/wait"
)

// An outbound connection begins with an introduction: the TLS handshake and the cluster's id. The
// hello follows (outbound.go).
//
// A late introduction may have a slow peer, and then only waiting helps. Or the network has lost
// the connection, and then only a new connection helps. The dialer cannot tell which, so it does
// both. That is safe, because an introduction changes nothing at the peer. A hello replaces the
// pair's connection there, so only one connection sends it.

// introduceFirst returns the first connection to a peer whose introduction succeeds. The first
// attempt may take handshake.Limit. After handshake.Short, short attempts run beside it.
func (p *Provider) introduceFirst(ctx context.Context, peer id, address string) (*stream, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type outcome struct {
		stream *stream
		err    error
	}
	first := make(chan outcome)
	offer := func(s *stream, err error) {
		select {
		case first <- outcome{s, err}:
		case <-ctx.Done():
			if s != nil {
				s.close()
			}
		}
	}
	p.background.Go(func() { offer(p.introduce(ctx, peer, address, handshake.Limit)) })
	p.background.Go(func() {
		for pause := handshake.Short; wait.Sleep(ctx, pause) == nil; pause = backOffMost {
			s, err := p.introduce(ctx, peer, address, handshake.Short)
			if !isTimeout(err) {
				offer(s, err)
				return
			}
		}
	})
	select {
	case o := <-first:
		return o.stream, o.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// introduce makes one connection to a peer, and completes its introduction within the timeout.
func (p *Provider) introduce(ctx context.Context, peer id, address string, timeout time.Duration) (*stream, error) {
	conn, err := p.reach(peer, address)
	if err != nil {
		return nil, fmt.Errorf("%s cannot be reached: %w", address, err)
	}
	tune(conn)
	secure := p.cfg.TLS.Clone()
	if secure != nil {
		secure.ServerName = MemberName(peer, p.cfg.Cluster)
	}
	s := newStream(conn, tls.Client, secure)
	err = s.talk(ctx, timeout, func() (err error) {
		if t, ok := s.conn.(*tls.Conn); ok {
			err = t.Handshake()
		}
		if err == nil {
			err = p.sendClusterID(s.conn)
		}
		return err
	})
	if err != nil {
		s.close()
		return nil, fmt.Errorf("%s: greeting: %w", address, err)
	}
	return s, nil
}

// talk runs a part of the handshake on a stream that is not detached yet. That part fails after the
// timeout, or when the context ends.
func (s *stream) talk(ctx context.Context, timeout time.Duration, part func() error) error {
	_ = s.conn.SetDeadline(time.Now().Add(timeout))
	stop := context.AfterFunc(ctx, s.hangUp)
	err := part()
	if !stop() {
		return ctx.Err()
	}
	return err
}

func isTimeout(err error) bool {
	network, is := errors.AsType[net.Error](err)
	return is && network.Timeout()
}
