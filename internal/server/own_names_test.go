package server

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestAwaitNames(t *testing.T) {
	known := map[string]bool{"here": true}
	lookup := func(_ context.Context, name string) ([]netip.Addr, error) {
		if !known[name] {
			return nil, &net.DNSError{Name: name, IsNotFound: true}
		}
		return []netip.Addr{netip.MustParseAddr("192.0.2.1")}, nil
	}
	var awaited []string
	err := awaitNames([]string{"here", "late"}, lookup, time.Hour, func(missing []string) {
		awaited = missing
		known["late"] = true
	})
	if err != nil || !slices.Equal(awaited, []string{"late"}) {
		t.Errorf("waited for %v: %v", awaited, err)
	}
	err = awaitNames([]string{"never"}, lookup, 0, func([]string) {})
	if err == nil || !strings.Contains(err.Error(), "cannot listen at never") {
		t.Errorf("a name that never resolves: %v", err)
	}
}
