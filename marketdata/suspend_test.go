package marketdata_test

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"exchange/marketdata"
	"exchange/marketdata/client"
	"exchange/marketdata/feed"
	"exchange/ouch/soupbin"
)

// TestASuspendedServerSendsItsClientsElsewhere checks that a suspended offer ends a client's
// connection with ErrSuspended, and that new logins are rejected. After the suspension the server
// must serve the client again.
func TestASuspendedServerSendsItsClientsElsewhere(t *testing.T) {
	store := feed.NewStore(0)
	store.Append(1, []byte("one"))
	store.Publish()
	var told atomic.Bool // Closed is also called for rejected logins, so check the reason
	s, err := marketdata.NewServer(store, marketdata.ServerConfig{Closed: func(_ net.Addr, why error) {
		if errors.Is(why, marketdata.ErrSuspended) {
			told.Store(true)
		}
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	day, err := soupbin.MakeSession("DAY1")
	if err != nil {
		t.Fatal(err)
	}
	s.SetSession(day)
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go s.Serve(l)
	var got, refused atomic.Uint64
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	ended := make(chan error, 1)
	soup := client.Soup{Addresses: []string{l.Addr().String()}, RetryAfter: time.Millisecond, RetryAtMost: 10 * time.Millisecond, Notice: func(n client.Notice) {
		if errors.Is(n.Err, client.ErrRejected) {
			refused.Add(1)
		}
	}}
	go func() {
		ended <- soup.Run(ctx, func(n uint64, _ []byte) error {
			got.Store(n)
			return nil
		})
	}()
	until := func(what string, holds func() bool) {
		t.Helper()
		for ; !holds(); time.Sleep(time.Millisecond) {
			if ctx.Err() != nil {
				t.Fatal(what)
			}
		}
	}
	until("the first message", func() bool { return got.Load() == 1 })
	s.SetOffer(&feed.Offer{Sessions: []feed.Offered{{Session: feed.Session{ID: day}, Store: store}}, Suspended: "cut off"})
	until("the reason of the connection's end", told.Load)
	until("a refusal", func() bool { return refused.Load() > 0 })
	store.Append(2, []byte("two"))
	store.Publish()
	s.SetSession(day)
	until("the second message", func() bool { return got.Load() == 2 })
	cancel()
	<-ended
}
