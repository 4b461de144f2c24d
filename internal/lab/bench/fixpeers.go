package bench

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/localcluster"
)

// fixPeers are acceptors on other people's engines, each a process of its own. They answer each
// order with a New, keep messages in memory and replicate nothing.
var fixPeers = []string{"quickfixgo", "quickfix_cpp"}

const (
	fixPeersModule = "fix/peers/quickfixgo"
	// A peer gets one in fixPeerShare of the orders, but fixPeerLeast at least: the slowest takes a
	// hundred times as long as the exchange.
	fixPeerShare = 20
	fixPeerLeast = 1_000
)

// buildFIXPeers builds the peers that can be built here. Their programs are named as they are.
func buildFIXPeers(ctx context.Context, dir string) (programs []string, err error) {
	inGo, inCPP := filepath.Join(dir, fixPeers[0]), filepath.Join(dir, fixPeers[1])
	if err := buildPeer(ctx, fixPeersModule, "go", "build", "-o", inGo, "./acceptor"); err != nil {
		return nil, err
	}
	if _, err := os.Stat("/usr/include/quickfix/Application.h"); err != nil {
		return []string{inGo}, nil
	}
	return []string{inGo, inCPP}, buildPeer(ctx, fixPeersModule, "g++", "-std=c++14", "-O2", "-w", "-o", inCPP,
		"../quickfix/acceptor.cc", "-lquickfix", "-lpthread")
}

// throughPeer is one pass through a peer, with the client that measures the exchange.
func (b *entryBench) throughPeer(program string) error {
	addresses, err := localcluster.FreeAddresses(1)
	if err != nil {
		return err
	}
	name := filepath.Base(program)
	p, err := startProgram(name, program, "--listen", addresses[0], "--sender", cluster.Target, "--client", senderPrefix,
		"--sessions", fmt.Sprint(MaxConnections))
	if err != nil {
		return err
	}
	defer p.end()
	if _, err := p.ask(""); err != nil { // it says that it is ready
		return err
	}
	for _, connections := range b.o.Connections {
		if err := b.throughSessions(name, addresses, connections); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		time.Sleep(100 * time.Millisecond) // let it notice that the sessions have ended
	}
	return nil
}

func (b *entryBench) throughSessions(name string, addresses []string, connections int) error {
	sessions, err := dialCrowd(connections, func(n int) (*pipeline, error) {
		return b.o.clients(connections).fixClient(n).dialAt(addresses, nil, "")
	})
	if err != nil {
		return err
	}
	defer sessions.close()
	for _, inFlight := range b.o.InFlight {
		l := load{connections, inFlight}
		total, _ := b.share(l)
		count := max(total/fixPeerShare, min(total, fixPeerLeast))
		if _, err := sessions.round(count/4, inFlight); err != nil { // not counted
			return err
		}
		s, err := sessions.round(count, inFlight)
		if err != nil {
			return err
		}
		b.took.of(measurement{name, l, 0}).add(s)
	}
	return nil
}
