package bridge

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"exchange/internal/handshake"
	"exchange/internal/pemfile"
	"exchange/internal/wait"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// slowestHandshake is how long a NATS server may take for a handshake. It is less than
// handshake.Limit, because a frozen server keeps the bridge from the next one for that long.
const slowestHandshake = 10 * time.Second

// connect waits for a NATS server. The connection then moves to other servers by itself.
func connect(ctx context.Context, o *Options, k kinds, n *notices) (*stream, error) {
	s := &stream{Options: o, kinds: k, notices: n, inbox: nats.NewInbox() + "."}
	hosts, err := hostsOf(o.URL)
	if err != nil {
		return nil, err
	}
	options, err := s.connectionOptions()
	if err != nil {
		return nil, UsageError{err}
	}
	// A server with handshake_first says nothing before TLS, so both orders are tried in turn.
	secure := strings.Contains(o.URL, "tls://") || o.Authority != "" || o.Certificate != ""
	timeout := handshake.Short
	for first := false; ; first = secure && !first {
		attempt := func(o *nats.Options) error {
			o.TLSHandshakeFirst, o.Timeout = first, timeout
			return nil
		}
		s.conn, err = nats.Connect(o.URL, append(options, attempt)...)
		if err == nil {
			break
		}
		if first == secure { // Both orders have failed, and the server may be slow.
			timeout = min(handshake.Longer(timeout), slowestHandshake)
		}
		if first && errors.As(err, new(tls.RecordHeaderError)) {
			continue
		} else if !unreachable(err) {
			return nil, usagef("connect to NATS at %s: %w; check --nats, and the flags for credentials and TLS", hosts, err)
		}
		n.trouble("NATS at %s cannot be reached: %v; trying again", hosts, err)
		if err := wait.Sleep(ctx, retryPause); err != nil {
			return nil, err
		}
	}
	s.conn.Opts.Timeout = slowestHandshake // for later connections, which the library makes
	s.api, err = jetstream.New(s.conn)
	if err == nil {
		s.answers, err = s.conn.SubscribeSync(s.inbox + ">")
	}
	if err != nil {
		s.conn.Close()
		return nil, fmt.Errorf("connect to NATS at %s: %w", hosts, err)
	}
	return s, nil
}

// hostsOf gives the servers of a URL without their passwords and tokens.
func hostsOf(urls string) (string, error) {
	var hosts []string
	for one := range strings.SplitSeq(urls, ",") {
		one = strings.TrimSpace(one)
		if !strings.Contains(one, "://") {
			one = "nats://" + one
		}
		u, err := url.Parse(one)
		if err != nil || u.Hostname() == "" || !slices.Contains([]string{"nats", "tls", "ws", "wss"}, u.Scheme) {
			return "", usagef("--nats: server %d is not a NATS address; write it like %s", len(hosts)+1, DefaultURL)
		}
		hosts = append(hosts, u.Host)
	}
	return strings.Join(hosts, ", "), nil
}

// unreachable tells whether a later try may connect. A "remote error" is a refusal of TLS.
func unreachable(err error) bool {
	if network, is := errors.AsType[*net.OpError](err); is {
		return network.Op != "remote error"
	}
	return errors.Is(err, nats.ErrNoServers) || errors.Is(err, io.EOF) || errors.Is(err, nats.ErrTimeout) ||
		errors.As(err, new(*net.DNSError))
}

func (s *stream) connectionOptions() ([]nats.Option, error) {
	options := []nats.Option{
		nats.Name("exchange bridge"), nats.MaxReconnects(-1), nats.ReconnectWait(retryPause),
		nats.Dialer(&net.Dialer{Timeout: handshake.Short}),
		nats.ReconnectBufSize(-1), // what fails is sent again anyway
		nats.PingInterval(natsTimeout), nats.FlusherTimeout(natsTimeout), nats.NoCallbacksAfterClientClose(),
		nats.DisconnectErrHandler(func(_ *nats.Conn, err error) { s.notices.trouble("the connection to NATS is lost: %v", err) }),
		nats.ReconnectHandler(func(c *nats.Conn) { s.notices.note("connected to NATS at %s", c.ConnectedAddr()) }),
		nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) {
			if errors.Is(err, nats.ErrPermissionViolation) && !strings.Contains(err.Error(), "STREAM.UPDATE") {
				s.forbidden.Store(&err)
			}
		}),
	}
	if s.CredentialsFile != "" {
		options = append(options, nats.UserCredentials(s.CredentialsFile))
	}
	if s.NkeyFile != "" {
		nkey, err := nats.NkeyOptionFromSeed(s.NkeyFile)
		if err != nil {
			return nil, fmt.Errorf("--nats-nkey: %w", err)
		}
		options = append(options, nkey)
	}
	if s.Authority != "" || s.Certificate != "" {
		options = append(options, s.tlsOption())
	}
	return options, nil
}

// tlsOption makes NATS read the files again for each connection, so that renewals need no restart.
func (s *stream) tlsOption() nats.Option {
	var own nats.TLSCertHandler
	if s.Certificate != "" {
		own = func() (tls.Certificate, error) { return pemfile.ReadPair(s.Certificate, s.Key) }
	}
	var trusted nats.RootCAsHandler
	if s.Authority != "" {
		trusted = func() (*x509.CertPool, error) {
			authorities, err := pemfile.ReadCertificates(s.Authority)
			return authorities.Pool(), err
		}
	}
	return nats.ClientTLSConfig(own, trusted)
}

func (s *stream) close() { s.conn.Close() }

// refused returns an error if NATS does not let this user go on.
func (s *stream) refused() error {
	if err := s.forbidden.Load(); err != nil {
		return usagef("NATS refuses the bridge: %w; give its user the permissions that docs/connect/bridge.md lists", *err)
	}
	if s.conn.IsClosed() {
		return usagef("NATS has closed the connection permanently: %v; check the credentials", s.conn.LastError())
	}
	return nil
}
