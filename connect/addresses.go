package connect

import (
	"context"
	"crypto/tls"
	"net"
	"slices"
	"time"

	"exchange/internal/handshake"
	"exchange/internal/ringlink"
	"exchange/ring"
)

// keepConnected holds one conversation after the other until the context ends. converse tells
// whether the client was let in, and whether the connection broke.
//
// The replica with the lowest id leads next. So after a broken connection the addresses are tried
// from the first one on, and the lost one last. After an orderly end the client stays at its
// replica, where its next logon cannot overtake the receipt for the old connection.
//
// A client that was never let in and is turned away again may have a wrong password. It tries
// seldom: failed logons delay the next one, also if that has the right password.
func keepConnected(ctx context.Context, addresses []string, secure *tls.Config, refused func(string, error),
	converse func(context.Context, net.Conn, string) (letIn, broke bool)) {
	order := slices.Clone(addresses)
	wasIn, turnedAway := false, 0
	patience := handshake.Patience{First: dialTimeout}
	for since, at := time.Now(), 0; ctx.Err() == nil; {
		address := order[at]
		socket, err := dial(ctx, address, secure, &patience)
		if err != nil && refused != nil && ctx.Err() == nil {
			refused(address, err)
		}
		letIn, broke := false, false
		if err == nil {
			letIn, broke = converse(ctx, socket, address)
		}
		if letIn {
			order = slices.DeleteFunc(slices.Clone(addresses), func(other string) bool { return other == address })
			since, at, wasIn = time.Now(), 0, true
			patience.NextRound()
			if broke {
				order = append(order, address)
			} else {
				order = slices.Insert(order, 0, address)
			}
			continue
		}
		if err == nil && !wasIn {
			turnedAway++
		}
		at = (at + 1) % len(order)
		if at != 0 {
			continue
		}
		patience.NextRound()
		pause := min(max(time.Since(since)/pauseShare, firstPause), lastPause)
		if !wasIn && turnedAway > 1 {
			pause = min(time.Duration(turnedAway-1)*time.Second, refusedPause)
		}
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
	}
}

// dial connects to a replica's port, with TLS if there is a configuration. An address that is a
// path gives a connection through shared memory, which has no TLS.
func dial(ctx context.Context, address string, secure *tls.Config, p *handshake.Patience) (net.Conn, error) {
	if ringlink.IsPath(address) {
		ctx, cancel := context.WithTimeout(context.Background(), dialTimeout)
		defer cancel()
		conn, err := ring.Dial(ctx, address)
		if err != nil {
			return nil, err
		}
		return conn, nil
	}
	dialer := &net.Dialer{Timeout: dialTimeout, KeepAlive: -1} // both protocols have heartbeats
	conn, err := dialer.Dial("tcp", address)
	if err != nil || secure == nil {
		return conn, err
	}
	return p.ShakeHands(ctx, conn, address, secure)
}
