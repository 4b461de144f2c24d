package replicaapi

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/internal/handshake"
	"exchange/internal/names"

	"github.com/valyala/fasthttp"
)

// The timeouts that do not depend on the question.
const (
	// dialTimeout bounds a connection to a replica, with the lookup of its name.
	dialTimeout = 3 * time.Second
	// loginTimeout is the least timeout of a request with a password, whose check is slow on
	// purpose.
	loginTimeout = 10 * time.Second
	// idleTimeout is how long a connection is kept for the next request.
	idleTimeout = 5 * time.Second
	// downloadTimeout is how long a download waits for the next byte.
	downloadTimeout = 10 * time.Second
)

// Options say how a Client reaches replicas and logs in. All may be left out.
type Options struct {
	// TLS is used for addresses that begin with https://.
	TLS *tls.Config
	// Operator and Password are the login at the port admin. Without a password, the certificate in
	// TLS is the login.
	Operator, Password string
	// Token is a replica's token (config.Config.Token), which is the login at the port http.
	Token string
	// ClusterID returns the id of the cluster that requests are meant for, or "" while it is not
	// known. A replica of another cluster refuses them.
	ClusterID func() string
	// Dial makes the connections in place of the system's network.
	Dial func(address string) (net.Conn, error)
	// MaxAnswerBytes bounds an answer that is read into memory; 0: no bound.
	MaxAnswerBytes int
}

// MemberOptions returns the options with which a replica asks the other members of its cluster.
func MemberOptions(c *config.Config) Options {
	secure, _ := c.InnerTLS() // an error keeps the replica from starting
	return Options{TLS: secure, Token: c.Token(), ClusterID: c.ClusterID}
}

// Client sends requests to the HTTP ports of replicas. An address is HOST:PORT, or has https://
// before that. A path may end with a query. Any goroutine may use a Client.
type Client struct {
	options Options
	// buffered reads whole answers, over connections that it keeps. streamed hands the body to the
	// caller, and has one connection for each request.
	buffered fasthttp.Client
	streamed http.Client
	// securePorts has a *securePort for each address that buffered has asked with TLS.
	securePorts sync.Map
}

// NewClient returns a client. It makes no connection yet.
func NewClient(o Options) *Client {
	c := &Client{options: o}
	c.buffered = fasthttp.Client{TLSConfig: o.TLS, DialTimeout: c.dial, MaxIdleConnDuration: idleTimeout,
		MaxResponseBodySize: o.MaxAnswerBytes, NoDefaultUserAgentHeader: true}
	c.buffered.ConfigureClient = func(host *fasthttp.HostClient) error {
		if host.IsTLS {
			host.DialTimeout = c.dialTLS
		}
		return nil
	}
	// This transport keeps only the connections whose handshakes have ended after their requests.
	c.streamed.Transport = &http.Transport{TLSClientConfig: o.TLS, DialContext: c.dialContext,
		TLSHandshakeTimeout: handshake.Limit, IdleConnTimeout: idleTimeout}
	return c
}

// Options returns the options that the client was made with.
func (c *Client) Options() Options { return c.options }

// dial connects within a timeout; 0 means dialTimeout. It replaces the dialer of fasthttp, which
// keeps an address for a minute and knows only IPv4.
func (c *Client) dial(address string, timeout time.Duration) (net.Conn, error) {
	if c.options.Dial != nil {
		return c.options.Dial(address)
	}
	if timeout <= 0 {
		timeout = dialTimeout
	}
	return names.Dial(context.Background(), &net.Dialer{Timeout: timeout}, address)
}

func (c *Client) dialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if c.options.Dial != nil {
		return c.options.Dial(address)
	}
	return names.DialHTTP(ctx, network, address)
}

// CloseIdleConnections closes the connections that are kept for the next request.
func (c *Client) CloseIdleConnections() {
	c.buffered.CloseIdleConnections()
	c.streamed.CloseIdleConnections()
}

func (c *Client) hasPassword() bool { return c.options.Operator != "" && c.options.Password != "" }

// setHeaders sets the headers that every request has: the cluster's id and the login.
func (c *Client) setHeaders(set func(name, value string)) {
	o := &c.options
	if o.ClusterID != nil {
		if id := o.ClusterID(); id != "" {
			set(replica.ClusterHeader, id)
		}
	}
	if o.Token != "" {
		set(config.TokenHeader, o.Token)
	}
	if c.hasPassword() {
		set(fasthttp.HeaderAuthorization, "Basic "+base64.StdEncoding.EncodeToString([]byte(o.Operator+":"+o.Password)))
	}
}

// Send sends a request that the caller has prepared, and reads the whole answer. It returns an
// error only if no answer came.
func (c *Client) Send(q *fasthttp.Request, timeout time.Duration) (*fasthttp.Response, error) {
	c.setHeaders(q.Header.Set)
	if c.hasPassword() {
		timeout = max(timeout, loginTimeout)
	}
	answer := new(fasthttp.Response)
	deadline := time.Now().Add(timeout)
	if err := c.buffered.DoTimeout(q, answer, timeout); err != nil {
		ctx, cancel := context.WithDeadline(context.Background(), deadline)
		defer cancel()
		return nil, c.explain(ctx, q, err)
	}
	return answer, nil
}

// Do is Send for a request without headers of its own.
func (c *Client) Do(method, address, path, body string, timeout time.Duration) (*fasthttp.Response, error) {
	q := newRequest(method, address, path, body)
	defer fasthttp.ReleaseRequest(q)
	return c.Send(q, timeout)
}

// newRequest returns a request that the caller must release.
func newRequest(method, address, path, body string) *fasthttp.Request {
	q := fasthttp.AcquireRequest()
	q.Header.SetMethod(method)
	q.SetRequestURI(URL(address) + path)
	if body != "" {
		q.SetBodyString(body)
	}
	return q
}

// Get decodes the JSON answer to a GET. If the status is not OK, the error has the answer's text.
// The status is 0 if no answer came.
func (c *Client) Get(address, path string, timeout time.Duration, into any) (status int, err error) {
	answer, err := c.Do(fasthttp.MethodGet, address, path, "", timeout)
	if err != nil {
		return 0, err
	}
	status = answer.StatusCode()
	if status != fasthttp.StatusOK {
		return status, errors.New(string(answer.Body()))
	}
	return status, json.Unmarshal(answer.Body(), into)
}

// Open sends a GET whose answer is long, or has no end. Only ctx bounds it. The caller closes the
// body. An error is a *url.Error, whose Op is "parse" if the address is wrong.
func (c *Client) Open(ctx context.Context, address, path string) (*http.Response, error) {
	q, err := http.NewRequestWithContext(ctx, http.MethodGet, URL(address)+path, nil)
	if err != nil {
		return nil, err
	}
	c.setHeaders(q.Header.Set)
	q.Close = true
	return c.streamed.Do(q)
}

// Download is Open for a file. If the status is not OK, the error has the answer's text. Reading
// fails when nothing comes for downloadTimeout.
func (c *Client) Download(ctx context.Context, address, path string) (io.ReadCloser, error) {
	ctx, cancel := context.WithCancel(ctx)
	silence := time.AfterFunc(downloadTimeout, cancel)
	answer, err := c.Open(ctx, address, path)
	if err != nil {
		return nil, err
	}
	if answer.StatusCode != http.StatusOK {
		defer answer.Body.Close()
		text, _ := io.ReadAll(io.LimitReader(answer.Body, 1<<10))
		return nil, errors.New(string(text))
	}
	return watchedBody{answer.Body, silence}, nil
}

// watchedBody restarts a timer with each Read.
type watchedBody struct {
	io.ReadCloser
	silence *time.Timer
}

func (b watchedBody) Read(p []byte) (int, error) {
	b.silence.Reset(downloadTimeout)
	return b.ReadCloser.Read(p)
}
