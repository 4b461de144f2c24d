//go:build long

package endtoend

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"exchange/internal/client/rest"
	"exchange/internal/cluster"

	"github.com/fasthttp/websocket"
)

// userMessages resumes the channel user behind a sequence, and reads so many messages.
func userMessages(t *testing.T, key rest.Key, address string, sequence uint64, count int) (all []string) {
	t.Helper()
	conn, _, err := websocket.DefaultDialer.Dial("ws://"+address+"/ws", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetReadDeadline(time.Now().Add(time.Minute))
	for err = conn.WriteJSON(key.Subscription(time.Now(), &sequence)); err == nil && len(all) <= count; {
		var message []byte
		_, message, err = conn.ReadMessage()
		all = append(all, string(message))
	}
	if err != nil {
		t.Fatalf("%v, after %q", err, all[max(0, len(all)-2):])
	}
	return all[1:]
}

// Clients at all replicas send the same orders while the leader is killed. Each order is made once,
// and all replicas, also the one that came back, have the same lists and messages on the next day.
func TestRESTOrdersSurviveTheLeader(t *testing.T) {
	const orders = 120
	dir := startDemo(t, usualHeartbeat)
	s, f := waitFor(t, dir, func(s cluster.Survey) bool { return s.AllServe() })
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	seller, buyer := addKey(t, dir, "OUTSIDE1"), addKey(t, dir, "OUTSIDE2")
	resting, err := rest.New(seller, webURLs(f, s.Leader-1)...).Create(ctx,
		rest.NewOrder{ProductID: "XYZ1-USD", Side: "sell", Price: "10", Size: "1000"})
	if err != nil {
		t.Fatal(err)
	}
	buy := func(i int) rest.NewOrder {
		return rest.NewOrder{ProductID: "XYZ1-USD", Side: "buy", Price: "10", Size: "1", ClientOID: fmt.Sprint("buy-", i)}
	}
	var clients sync.WaitGroup
	var ids [3][orders]string
	for at := range ids {
		clients.Go(func() {
			writer, reader := rest.New(buyer, webURLs(f, at)...), rest.New(buyer, webURLs(f, at+1)...)
			for i := range orders {
				if at == 0 && i == orders/2 {
					go syscall.Kill(s.Status(s.Leader).PID, syscall.SIGKILL)
				}
				made, err := writer.Create(ctx, buy(i))
				if read, readErr := reader.Order(ctx, made.ID); err != nil || read != made || made.DoneReason != "filled" {
					t.Errorf("order %d is %+v, %v; another replica has %+v, %v", i, made, err, read, readErr)
					return
				}
				ids[at][i] = made.ID
			}
		})
	}
	clients.Wait()
	if ids[0] != ids[1] || ids[0] != ids[2] {
		t.Fatal("one client_oid has several orders")
	}
	if _, errs, status := run(t, "", "admin", "new-day", "--id", freshID(), "--dir", dir); status != 0 {
		t.Fatal(errs)
	}
	_, f = waitFor(t, dir, func(now cluster.Survey) bool {
		return now.Voters() == 3 && now.AllServe() && now.Status(s.Leader).PID != s.Status(s.Leader).PID
	})
	var first []any
	for at, r := range f.Replicas {
		c := rest.New(buyer, webURLs(f, at)[0])
		again, err := c.Create(ctx, buy(0))
		all, _ := c.Orders(ctx, url.Values{"status": {"all"}, "limit": {"50"}})
		fills, _ := c.Fills(ctx, nil)
		sold, _ := rest.New(seller, webURLs(f, at)[0]).Order(ctx, resting.ID)
		if again.ID != ids[0][0] || len(all) != orders || len(fills) != orders || sold.FilledSize != fmt.Sprint(orders) {
			t.Errorf("replica %d: %+v, %v; %d orders, %d fills; sold %+v", r.ID, again, err, len(all), len(fills), sold)
		}
		got := []any{all, fills, userMessages(t, seller, r.HTTP, 2, orders), userMessages(t, buyer, r.HTTP, 0, 3*orders)}
		if at == 0 {
			first = got
		} else if !reflect.DeepEqual(got, first) {
			t.Errorf("replica %d has other lists or messages than replica 1", r.ID)
		}
	}
	if out, errs, _ := run(t, "", "admin", "session", "list", "--dir", dir); !strings.Contains(out, "CLIENT1") ||
		strings.Contains(out+errs, "web:") {
		t.Errorf("the sessions: %s%s", out, errs)
	}
}

func TestRESTOrdersWhenOnlyTheLeaderServes(t *testing.T) {
	dir := startDemo(t, "--serve", "leader")
	key := addKey(t, dir, "OUTSIDE1")
	s, f := waitFor(t, dir, func(s cluster.Survey) bool { return s.Leader != 0 })
	urls := webURLs(f, s.Leader) // a follower first
	request, _ := http.NewRequest("GET", urls[0]+"/orders", nil)
	request.Header = key.Headers(time.Now(), "GET", "/orders", "")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if text, _ := io.ReadAll(response.Body); response.StatusCode != 503 || !strings.Contains(string(text), "only the leader") {
		t.Errorf("a follower answers %d %s", response.StatusCode, text)
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	order, err := rest.New(key, urls...).Create(ctx,
		rest.NewOrder{ProductID: "XYZ1-USD", Side: "buy", Price: "10", Size: "1", ClientOID: "on-record"})
	if err != nil || order.Status != "open" {
		t.Fatalf("%+v, %v", order, err)
	}
	if out, errs, _ := run(t, "", "orders", "--dir", dir, "--format", "csv"); !strings.Contains(out, "web:OUTSIDE1") ||
		!strings.Contains(out, "on-record") {
		t.Errorf("the export lacks the order: %s%s", out, errs)
	}
}
