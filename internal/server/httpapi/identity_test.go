package httpapi

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/internal/replicaapi"
)

// knownCluster is the loop of a cluster with the id "own". It accepts the value "right" as proof of
// membership.
type knownCluster struct{ Loop }

func (knownCluster) Admits(request string) bool { return strings.HasSuffix(request, "proof=right") }

func (knownCluster) Answer(string) (io.WriterTo, error) { return strings.NewReader("the list"), nil }

func (knownCluster) CheckCluster(meant string) error {
	if meant != "" && meant != "own" {
		return errors.New("another cluster")
	}
	return nil
}

// checkRequestsOfHosts sends requests from a member's host, 192.0.2.2, and from a host that is not
// a member. It returns an error for each unexpected status.
func checkRequestsOfHosts(t *testing.T) (wrong error) {
	h := startingServer()
	r := h.r
	r.loop, r.Config.Members[1].HTTP = knownCluster{}, "192.0.2.2:9152"
	for _, c := range []struct {
		from, uri, meant, proxy string
		closed                  bool
		status                  int
	}{
		{from: "192.0.2.2", uri: replicaapi.MembersPath + "?list", meant: "own", status: 200},
		{from: "192.0.2.2", uri: replicaapi.MembersPath + "?list", meant: "other", status: 409},
		{from: "192.0.2.2", uri: "/v1/deposit", meant: "other", status: 409},
		{from: "192.0.2.9", uri: replicaapi.MembersPath + "?list&proof=right", status: 200},
		{from: "192.0.2.9", uri: replicaapi.MembersPath + "?list&proof=wrong", status: 403},
		{from: "192.0.2.9", uri: replicaapi.MembersPath + "?list&cluster_id=other", status: 409},
		{from: "192.0.2.9", uri: "/v1/state?proof=right", status: 403},
		{from: "192.0.2.9", uri: replicaapi.MembersPath + "?list&proof=right", proxy: "198.51.100.1", status: 403},
		{from: "192.0.2.9", uri: replicaapi.MembersPath + "?list&proof=right", closed: true, status: 403},
	} {
		q := asked("GET", c.uri, "192.0.2.1", c.from)
		q.Request.Header.Set(replica.ClusterHeader, c.meant)
		if c.proxy != "" {
			q.Request.Header.Set("X-Forwarded-For", c.proxy)
		}
		if c.closed {
			r.Config.Access.HTTPAdministration = config.AdministrationNone
		}
		h.forCluster("http", h.handle)(q)
		if q.Response.StatusCode() != c.status {
			wrong = errors.Join(wrong, fmt.Errorf("%+v: status %d", c, q.Response.StatusCode()))
		}
		q.Response.Body() // read the body, so that the goroutine that writes it ends
	}
	return wrong
}

func TestRequestsOfOtherClustersAndUnknownHosts(t *testing.T) {
	if err := checkRequestsOfHosts(t); err != nil {
		t.Error(err)
	}
}
