// Package rest is a client of the exchange's REST routes for orders (docs/reference/rest.md). It
// signs each request, and repeats it at the next replica for as long as that is safe.
//
//	c := rest.New(key, "http://127.0.0.1:9151", "http://127.0.0.1:9152")
//	order, err := c.Create(ctx, rest.NewOrder{ProductID: "ABC-USD", Side: "buy", Price: "9.99", Size: "10"})
package rest

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	"exchange/internal/apikey"
	"exchange/internal/fixedpoint"
)

// Key is an API key as `exchange admin key add` shows it. The Secret is in base64.
type Key struct{ Key, Secret, Passphrase string }

// KeyOf is the part of a new key that its holder needs.
func KeyOf(c apikey.Credentials) Key { return Key{c.Key, c.Secret, c.Passphrase} }

func (k Key) sign(timestamp, method, target, body string) string {
	secret, _ := base64.StdEncoding.DecodeString(k.Secret) // the exchange refuses a wrong one
	return apikey.Sign(secret, timestamp, method, target, []byte(body))
}

// Headers sign a request. The target is the path with the query. The timestamp has microseconds,
// because the exchange takes two equal orders with one timestamp for copies of one request.
func (k Key) Headers(now time.Time, method, target, body string) http.Header {
	timestamp, h := fixedpoint.Format(now.UnixMicro(), 6, 0), http.Header{}
	h.Set("CB-ACCESS-KEY", k.Key)
	h.Set("CB-ACCESS-PASSPHRASE", k.Passphrase)
	h.Set("CB-ACCESS-TIMESTAMP", timestamp)
	h.Set("CB-ACCESS-SIGN", k.sign(timestamp, method, target, body))
	if body != "" {
		h.Set("Content-Type", "application/json")
	}
	return h
}

// Subscription is the message that subscribes to the channel user, for all products. With a
// sequence it resumes behind that.
func (k Key) Subscription(now time.Time, fromSequence *uint64) map[string]any {
	timestamp := strconv.FormatInt(now.Unix(), 10)
	s := map[string]any{"type": "subscribe", "channels": []string{"user"}, "key": k.Key, "passphrase": k.Passphrase,
		"timestamp": timestamp, "signature": k.sign(timestamp, "GET", "/users/self/verify", "")}
	if fromSequence != nil {
		s["from_sequence"] = *fromSequence
	}
	return s
}

// Error is an answer other than 200.
type Error struct {
	Status  int
	Message string
}

func (e *Error) Error() string { return fmt.Sprintf("%s (status %d)", e.Message, e.Status) }

// Client may be used by several goroutines. It stays at a replica for as long as that answers.
type Client struct {
	// HTTP may be changed before the first request, for example for TLS.
	HTTP *http.Client
	// Repeats counts the requests that were sent again.
	Repeats atomic.Int64

	key      Key
	replicas []string
	at       atomic.Int64
}

const (
	// answerTimeout is above the time after which a replica answers that it has no result.
	answerTimeout = 10 * time.Second
	repeatPause   = 10 * time.Millisecond
	maxAnswer     = 64 << 20
)

// New makes a client of replicas, each given like http://127.0.0.1:9151.
func New(key Key, replicas ...string) *Client {
	return &Client{key: key, replicas: replicas,
		HTTP: &http.Client{Timeout: answerTimeout, Transport: &http.Transport{MaxIdleConnsPerHost: 256}}}
}

// At returns the replica that gets the next request, and how often the client has left a replica.
func (c *Client) At() (replica string, moves int) {
	moves = int(c.at.Load())
	return c.replicas[moves%len(c.replicas)], moves
}

// Move sends the next requests to the next replica.
func (c *Client) Move() { c.at.Add(1) }

// Do sends a request with a body, if that is not nil, and reads the answer. After status 429 or 503
// and after a lost connection it sends the request again, until the context ends.
func (c *Client) Do(ctx context.Context, method, target string, body, answer any) (http.Header, error) {
	var text []byte
	if body != nil {
		var err error
		if text, err = json.Marshal(body); err != nil {
			return nil, err
		}
	}
	for {
		at := c.at.Load()
		header, got, err := c.send(ctx, c.replicas[int(at)%len(c.replicas)], method, target, text)
		refused, answered := errors.AsType[*Error](err)
		switch {
		case err == nil:
			return header, json.Unmarshal(got, answer)
		case !answered || refused.Status == http.StatusServiceUnavailable:
			c.at.CompareAndSwap(at, at+1)
		case refused.Status != http.StatusTooManyRequests:
			return header, err
		}
		select {
		case <-ctx.Done():
			return nil, fmt.Errorf("%s %s: %w", method, target, err)
		case <-time.After(repeatPause):
			c.Repeats.Add(1)
		}
	}
}

func (c *Client) send(ctx context.Context, replica, method, target string, body []byte) (http.Header, []byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, replica+target, bytes.NewReader(body))
	if err != nil {
		return nil, nil, err
	}
	request.Header = c.key.Headers(time.Now(), method, target, string(body))
	response, err := c.HTTP.Do(request)
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()
	got, err := io.ReadAll(io.LimitReader(response.Body, maxAnswer))
	if err == nil && response.StatusCode != http.StatusOK {
		refused := &Error{Status: response.StatusCode, Message: string(got)}
		_ = json.Unmarshal(got, &struct{ Message *string }{&refused.Message}) // else the whole text stays
		err = refused
	}
	return response.Header, got, err
}

// newID makes a client_oid or a request_id that no other request has.
func newID() string { return rand.Text() }
