package server

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"exchange/internal/config"
)

// nameServer is a name service that a test fills.
type nameServer struct{ answers sync.Map }

// set gives a name an address, an error, or a channel that its lookup waits for.
func (n *nameServer) set(name string, answer any) { n.answers.Store(name, answer) }

func (n *nameServer) lookup(_ context.Context, name string) ([]netip.Addr, error) {
	answer, _ := n.answers.Load(name)
	switch answer := answer.(type) {
	case string:
		return []netip.Addr{netip.MustParseAddr(answer)}, nil
	case error:
		return nil, answer
	case chan struct{}:
		<-answer
	}
	return nil, &net.DNSError{Name: name, IsNotFound: true}
}

// The right to administer goes with a member's name to its next address.
func TestMembersHostsFollowTheirNames(t *testing.T) { synctest.Test(t, membersHostsFollowTheirNames) }

func membersHostsFollowTheirNames(t *testing.T) {
	cfg, names := config.Default(), new(nameServer)
	cfg.Members = []config.Member{config.MemberAt("r1.example", 9100, 1), config.MemberAt("r2.example", 9100, 2)}
	hangs := make(chan struct{})
	defer close(hangs)
	names.set("r1.example", hangs)
	a := newAccess(&cfg, names.lookup)
	for _, step := range []struct {
		what   string
		answer any
		member string
	}{
		{"away", nil, ""},
		{"started", "192.0.2.2", "192.0.2.2"},
		{"moved", "::ffff:192.0.2.3", "192.0.2.3"},
		{"the name server fails", &net.DNSError{IsTimeout: true}, "192.0.2.3"},
		{"away again", nil, ""},
	} {
		names.set("r2.example", step.answer)
		time.Sleep(2 * time.Second) // the last answer expires
		for _, from := range []string{"192.0.2.2", "192.0.2.3"} {
			if is := a.member(netip.MustParseAddr(from)); is != (from == step.member) {
				t.Errorf("%s: %s is a member: %v", step.what, from, is)
			}
		}
	}
}

func TestAwaitNames(t *testing.T) {
	names := new(nameServer)
	names.set("here", "192.0.2.1")
	var awaited []string
	err := awaitNames([]string{"here", "late"}, names.lookup, time.Hour, func(missing []string) {
		awaited = missing
		names.set("late", "192.0.2.2")
	})
	if err != nil || !slices.Equal(awaited, []string{"late"}) {
		t.Errorf("waited for %v: %v", awaited, err)
	}
	err = awaitNames([]string{"never"}, names.lookup, 0, func([]string) {})
	if err == nil || !strings.Contains(err.Error(), "cannot listen at never") {
		t.Errorf("a name that never resolves: %v", err)
	}
}
