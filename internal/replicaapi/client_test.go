package replicaapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"exchange/consensus/replica"

	"github.com/valyala/fasthttp"
)

// serve starts a port, and returns its address.
func serve(t *testing.T, handle http.HandlerFunc) string {
	s := httptest.NewServer(handle)
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}

// echo answers with the login and the cluster's id of a request, as a JSON string.
func echo(w http.ResponseWriter, q *http.Request) {
	name, password, _ := q.BasicAuth()
	fmt.Fprintf(w, `"%s:%s@%s"`, name, password, q.Header.Get(replica.ClusterHeader))
}

// askBothWays returns the answers to Get and to Download, which must be equal.
func askBothWays(c *Client, address string) (answers [2]string, errs [2]error) {
	_, errs[0] = c.Get(address, StatusPath, time.Minute, &answers[0])
	file, err := c.Download(context.Background(), address, IDsPath)
	errs[1] = err
	if err == nil {
		defer file.Close()
		errs[1] = json.NewDecoder(file).Decode(&answers[1])
	}
	return answers, errs
}

func TestEveryRequestHasTheLoginAndTheCluster(t *testing.T) {
	plain, secure := serve(t, echo), httptest.NewTLSServer(http.HandlerFunc(echo))
	defer secure.Close()
	id := func() string { return "c1" }
	for _, c := range []struct {
		name, address, want string
		options             Options
	}{
		{"no options", plain, ":@", Options{}},
		{"a login", plain, "ann:secret@c1", Options{Operator: "ann", Password: "secret", ClusterID: id}},
		{"a name without a password", plain, ":@", Options{Operator: "ann"}},
		{"TLS", secure.URL, ":@c1", Options{TLS: secure.Client().Transport.(*http.Transport).TLSClientConfig, ClusterID: id}},
		{"another network", "localhost:1", ":@", Options{Dial: func(string) (net.Conn, error) { return net.Dial("tcp", plain) }}},
	} {
		answers, errs := askBothWays(NewClient(c.options), c.address)
		if answers != [2]string{c.want, c.want} || errs != [2]error{} {
			t.Errorf("%s: %q, %v; want %q", c.name, answers, errs, c.want)
		}
	}
}

// A replica makes its clients before it knows the id of its cluster.
func TestTheClusterIDIsReadForEachRequest(t *testing.T) {
	address, id := serve(t, echo), ""
	c := NewClient(Options{ClusterID: func() string { return id }})
	for _, id = range []string{"", "c1"} {
		if answers, errs := askBothWays(c, address); answers != [2]string{":@" + id, ":@" + id} {
			t.Errorf("with the id %q: %q, %v", id, answers, errs)
		}
	}
}

func TestARefusalIsAnErrorWithItsText(t *testing.T) {
	address := serve(t, func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "no longer kept", http.StatusGone) })
	c := NewClient(Options{})
	_, errs := askBothWays(c, address)
	for _, err := range errs {
		if err == nil || err.Error() != "no longer kept\n" {
			t.Errorf("the error is %v", err)
		}
	}
	if status, _ := c.Get(address, HashPath, time.Minute, nil); status != http.StatusGone {
		t.Errorf("the status is %d", status)
	}
}

func TestAnswersHaveBounds(t *testing.T) {
	long := serve(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, strings.Repeat("x", 101)) })
	if _, err := NewClient(Options{MaxAnswerBytes: 100}).Get(long, ArchivePath, time.Minute, nil); !errors.Is(err, fasthttp.ErrBodyTooLarge) {
		t.Errorf("a long answer: %v", err)
	}
	silent := serve(t, func(_ http.ResponseWriter, q *http.Request) { <-q.Context().Done() })
	if status, err := NewClient(Options{}).Get(silent, StatusPath, 10*time.Millisecond, nil); status != 0 || err == nil {
		t.Errorf("no answer: status %d, %v", status, err)
	}
}
