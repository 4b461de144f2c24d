package bench

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"strconv"
	"time"

	"exchange/internal/apikey"
	"exchange/internal/cluster"
	"exchange/internal/config"
)

// RESTOptions says how many clients there are, and how busy.
type RESTOptions struct {
	Setup
	REST, FIX     int // connections; REST is even
	Rate, FIXRate int // requests a second of all connections, while they run together
	Time          time.Duration
	Progress      func(what string)
}

// restSymbol is traded over REST alone, between the two restFirms.
const restSymbol = "WEB"

var restFirms = [2]string{"BUYER", "SELLER"}

// REST measures orders over REST, and what they cost FIX clients.
//
//  1. Each REST connection keeps one signed order under way. That gives the highest rate. The firms
//     have funds, and half of the orders trade.
//  2. FIX clients enter and cancel orders by the clock. That is the baseline.
//  3. They do it again, while the REST clients send by the clock too.
func REST(ctx context.Context, o RESTOptions) (*Report, error) {
	r, v := newReport("rest", o.Setup, 3), &venue{clients: clients{fix: o.FIX}}
	r.Orders = "REST orders are signed, have a client_oid and hold funds; half of them trade. " + v.describe()
	var err error
	v.cluster, err = cluster.Start(o.clusterOptions(r.Replicas, func(c *config.Config) {
		v.market(c)
		c.Limits.ClientIDs = config.Default().Limits.ClientIDs
		for _, name := range c.Participants { // The FIX clients have no funds.
			c.ParticipantLimits[name] = config.ParticipantLimits{WithoutCover: true}
		}
		c.Participants = append(c.Participants, restFirms[:]...)
		c.Instruments = append(c.Instruments, config.NewInstrument(restSymbol, "0.01", 1))
	}))
	if err != nil {
		return nil, err
	}
	defer v.cluster.Stop()
	defer v.close()
	web, err := dialREST(ctx, v.cluster, o.REST)
	if err != nil {
		return nil, err
	}
	defer web.close()
	if err := v.connect(ctx); err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() {
		v.close()
		web.close()
	})()
	for _, p := range v.traders {
		p.enterAndCancel()
	}

	var highest, alone, beside, paced *samples
	fix := func() (*samples, error) { return v.traders.openLoop(float64(o.FIXRate), o.Time) }
	for _, step := range []struct {
		what string
		do   func() error
	}{
		{"warming up", func() error { // touches tables and buffers
			_, err := web.closedLoop(1, o.Time/4)
			_, other := v.traders.closedLoop(1, o.Time/4)
			return cmp.Or(err, other)
		}},
		{"measuring peak throughput", func() (err error) {
			highest, err = web.closedLoop(1, o.Time)
			return err
		}},
		{"measuring FIX alone", func() (err error) {
			alone, err = fix()
			return err
		}},
		{"measuring FIX and REST", func() (err error) {
			ended := make(chan error)
			go func() {
				var err error
				paced, err = web.openLoop(float64(o.Rate), o.Time)
				ended <- err
			}()
			beside, err = fix()
			return cmp.Or(<-ended, err)
		}},
	} {
		o.Progress(step.what)
		if err := step.do(); err != nil {
			return nil, fmt.Errorf("%s: %w; if the leader has changed, give the machine less else to do", step.what, err)
		}
	}
	a, b := beside.figure("fix_with_rest", with{"connections": o.FIX}), alone.figure("fix_alone", with{"connections": o.FIX})
	rest := paced.figure("rest_with_fix", with{"connections": o.REST})
	r.Figures = append(r.Figures, highest.figure("rest_highest_rate", with{"connections": o.REST}), rest, a)
	r.Floors = append(r.Floors, b)
	load := fmt.Sprintf("At %.0f REST orders and %.0f FIX requests a second", rest.Rate, a.Rate)
	r.ratio("fix_with_rest_over_alone_p50", a.P50, b.P50, load, "at p50 a FIX request", "without REST")
	r.ratio("fix_with_rest_over_alone_p99", a.P99, b.P99, load, "at p99 a FIX request", "without REST")
	return r, nil
}

// dialREST gives the firms funds and keys, and connects them to the leader in turn.
func dialREST(ctx context.Context, c *cluster.Cluster, connections int) (web crowd, err error) {
	const plenty = "1000000000000"
	keys := [2]apikey.Credentials{apikey.New(restFirms[0]), apikey.New(restFirms[1])}
	err = atLeader(ctx, c, func(file *cluster.File) (err error) {
		if err := cmp.Or(c.Deposit(restFirms[0], "USD", plenty, "money"), c.Deposit(restFirms[1], restSymbol, plenty, "shares"),
			c.AddKey(keys[0]), c.AddKey(keys[1])); err != nil {
			return err
		}
		web, err = dialCrowd(connections, func(n int) (*pipeline, error) {
			p, err := dialPipeline(file.Addresses(cluster.Replica.HTTPAddress)[0], nil)
			if err == nil {
				p.request, p.answers = restOrders(keys[n%2], [2]string{"buy", "sell"}[n%2], n, time.Now), countHTTP
			}
			return p, err
		})
		return err
	})
	return web, err
}

// restOrders returns a function that appends a connection's next order. It writes HTTP itself,
// because net/http would take much of the processors that the replicas need.
func restOrders(key apikey.Credentials, side string, connection int, clock func() time.Time) func([]byte) []byte {
	secret, _ := base64.StdEncoding.DecodeString(key.Secret) // apikey has encoded it
	var body []byte
	sent := 0
	return func(dst []byte) []byte {
		sent++
		body = fmt.Appendf(body[:0], `{"product_id":"%s-USD","side":"%s","price":"10.00","size":"1","client_oid":"%d-%d"}`,
			restSymbol, side, connection, sent)
		now := strconv.FormatInt(clock().Unix(), 10)
		return fmt.Appendf(dst, "POST /orders HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"+
			"CB-ACCESS-KEY: %s\r\nCB-ACCESS-PASSPHRASE: %s\r\nCB-ACCESS-TIMESTAMP: %s\r\nCB-ACCESS-SIGN: %s\r\n"+
			"Content-Length: %d\r\n\r\n%s",
			key.Key, key.Passphrase, now, apikey.Sign(secret, now, "POST", "/orders", body), len(body), body)
	}
}

// countHTTP is the counter of HTTP answers. Each must have the status 200.
func countHTTP(b []byte) (answers, done int, err error) {
	for ; ; answers++ {
		head, rest, complete := bytes.Cut(b[done:], []byte("\r\n\r\n"))
		if !complete {
			return answers, done, nil
		}
		_, text, _ := bytes.Cut(head, []byte("Content-Length: "))
		text, _, _ = bytes.Cut(text, []byte("\r"))
		length, err := strconv.Atoi(string(text))
		switch {
		case err != nil:
			return answers, done, fmt.Errorf("an answer has no length: %q", head)
		case len(rest) < length:
			return answers, done, nil
		case !bytes.HasPrefix(head, []byte("HTTP/1.1 200")):
			return answers, done, fmt.Errorf("%w: %s", errRejected, rest[:length])
		}
		done = len(b) - len(rest) + length
	}
}
