package cluster

import (
	"context"
	"net"
	"net/url"

	"exchange/internal/admin"
	"exchange/internal/remote"
	"exchange/internal/replicaapi"
)

// local is the client for the clusters that this process has started, which need no login. The
// functions in this file are short forms of its methods. A command that is given a cluster must use
// a client of its own, which has that cluster's login and id.
var local = remote.NewClient()

// Client returns the client for requests to the cluster.
func (*Cluster) Client() *remote.Client { return local }

// DialWith sets how replicas are reached that have networks of their own.
func DialWith(dial func(address string) (net.Conn, error)) { local.DialWith(dial) }

// These are the answers of Look.
type (
	Survey        = remote.Survey
	ReplicaStatus = remote.ReplicaStatus
)

// Ask returns the status of one replica.
func Ask(address string, full bool) (*replicaapi.Status, error) { return local.Ask(address, full) }

// Look asks all replicas for their status.
func Look(addresses map[int]string, full bool) Survey { return local.Look(addresses, full) }

// WaitFor repeats Look until ok returns true.
func WaitFor(ctx context.Context, addresses map[int]string, ok func(Survey) bool) (Survey, error) {
	return local.WaitFor(ctx, addresses, ok)
}

// Books returns a replica's books, and the last feed number before them.
func Books(address string) (text string, feedNumber uint64, err error) { return local.Books(address) }

// Perform asks the leader for an operation.
func Perform(addresses map[int]string, o *admin.Operation, request url.Values) (admin.Answer, error) {
	return local.Perform(addresses, o, request)
}

// Switchover asks the leader at an address to hand over.
func Switchover(address string, to int) (*admin.Handover, error) {
	return local.Switchover(address, to)
}
