package remote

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

// Client sends requests to one cluster. Set its login and its cluster (LogIn, Mean) first. After
// that, any goroutine may use it.
type Client struct {
	// http is replaced whenever one of its options changes.
	http  atomic.Pointer[replicaapi.Client]
	meant identity
}

// NewClient returns a client that has no login, and accepts the answers of any cluster.
func NewClient() *Client {
	c := new(Client)
	c.http.Store(replicaapi.NewClient(replicaapi.Options{ClusterID: func() string { return c.meant.id }}))
	return c
}

func (c *Client) changeOptions(change func(*replicaapi.Options)) {
	o := c.http.Load().Options()
	change(&o)
	c.http.Swap(replicaapi.NewClient(o)).CloseIdleConnections()
}

// LogIn sets an operator's name and password for the port admin, and TLS for addresses that begin
// with https://.
func (c *Client) LogIn(name, password string, secure *tls.Config) {
	c.changeOptions(func(o *replicaapi.Options) { o.Operator, o.Password, o.TLS = name, password, secure })
}

// DialWith has replicas asked over the connections that dial makes.
func (c *Client) DialWith(dial func(address string) (net.Conn, error)) {
	c.changeOptions(func(o *replicaapi.Options) { o.Dial = dial })
}

// HangUp closes the connections that are kept for the next query.
func (c *Client) HangUp() { c.http.Load().CloseIdleConnections() }

// send makes one request to a replica, and lets read look at the response.
func (c *Client) send(method, address, path, body string, timeout time.Duration, read func(*fasthttp.Response) error) error {
	answer, err := c.http.Load().Do(method, address, path, body, timeout)
	if err != nil {
		return noAnswer(address, err)
	}
	return read(answer)
}

// sendToLeader is send for an operation at the leader, which is one of the given replicas. The
// request ends when another replica leads, and has no effect after it has ended.
func (c *Client) sendToLeader(addresses map[int]string, address string, o *admin.Operation, query url.Values, body string,
	timeout time.Duration, read func(*fasthttp.Response) error) error {
	ctx, stop := c.whileLeading(addresses, address, o)
	defer stop()
	answer, err := c.http.Load().DoOnce(ctx, o.Method(), address, o.Path()+"?"+query.Encode(), body, timeout)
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
