package cluster

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"exchange/internal/admin"
	"exchange/internal/replicaapi"

	"github.com/valyala/fasthttp"
)

// current is the client of this process: a command speaks to one cluster. LogIn and DialWith
// replace it, before anything is asked.
var current atomic.Pointer[replicaapi.Client]

func init() {
	current.Store(replicaapi.NewClient(replicaapi.Options{ClusterID: func() string { return meant.id }}))
}

func changeClient(change func(*replicaapi.Options)) {
	o := current.Load().Options()
	change(&o)
	current.Swap(replicaapi.NewClient(o)).CloseIdleConnections()
}

// LogIn sets an operator's name and password for the port admin, and TLS for addresses that begin
// with https://.
func LogIn(name, password string, secure *tls.Config) {
	changeClient(func(o *replicaapi.Options) { o.Operator, o.Password, o.TLS = name, password, secure })
}

// DialWith has replicas asked over the connections that dial makes.
func DialWith(dial func(address string) (net.Conn, error)) {
	changeClient(func(o *replicaapi.Options) { o.Dial = dial })
}

// HangUp closes the connections that are kept for the next query.
func HangUp() { current.Load().CloseIdleConnections() }

// send makes one request to a replica, and lets read look at the response.
func send(method, address, path, body string, timeout time.Duration, read func(*fasthttp.Response) error) error {
	answer, err := current.Load().Do(method, address, path, body, timeout)
	if err != nil {
		return noAnswer(address, err)
	}
	return read(answer)
}

// sendToLeader is send for an operation at the leader, which is one of the given replicas. The
// request ends when another replica leads, and has no effect after it has ended.
func sendToLeader(addresses map[int]string, address string, o *admin.Operation, query url.Values, body string,
	timeout time.Duration, read func(*fasthttp.Response) error) error {
	ctx, stop := whileLeading(addresses, address, o)
	defer stop()
	answer, err := current.Load().DoOnce(ctx, o.Method(), address, o.Path()+"?"+query.Encode(), body, timeout)
	if err != nil {
		return noAnswer(address, err)
	}
	return read(answer)
}

// noAnswer returns the error for a request that got no answer.
func noAnswer(address string, err error) error {
	if strings.Contains(err.Error(), "response headers") { // it is followed by what came
		err = errors.New("the server there does not speak HTTP; use a member's http port")
	}
	return fmt.Errorf("ask %s: %w", address, err)
}
