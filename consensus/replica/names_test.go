package replica

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/names"
	"exchange/internal/testnet"
)

// init replaces the resolver, so that no test of this package contacts a name server.
func init() {
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.New("the name servers are down")
	}}
}

// The name servers are down, so the replicas have only the addresses that they saved at their last
// start. They still agree on an epoch, connect their memory, and transfer a state.
func TestAClusterStartsWithoutNameServers(t *testing.T) {
	if !testnet.Long {
		t.Skip("it takes seconds, and runs with the tag long")
	}
	c := newTrio(t, nil)
	for i := range c.members {
		m := &c.members[i]
		m.State = strings.Replace(m.State, "127.0.0.1", "state.invalid", 1)
		m.Replication = strings.Replace(m.Replication, "127.0.0.1", "memory.invalid", 1)
		dir, last := filepath.Join(c.dir, fmt.Sprint(m.ID)), `{"state.invalid":["127.0.0.1"],"memory.invalid":["127.0.0.1"]}`
		if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(names.File(dir, m.ID), []byte(last), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	c.start(1, 2, 3)
	c.execute(1)
	c.stop(3)
	c.execute(1)
	c.start(3)
	c.execute(1)
	c.equal()
}
