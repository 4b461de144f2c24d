//go:build long

package endtoend

import (
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"

	"exchange/internal/replicaapi"
	"exchange/internal/testnet"
)

// fakeHost has a replica's certificate, and counts what reaches its port admin.
type fakeHost struct {
	address               string
	secure                *tls.Config
	connections, requests atomic.Int32
}

func (s *served) fakeHost(id int, address, keys string) *fakeHost {
	stem := filepath.Join(keys, fmt.Sprintf("replica-%d.served", id))
	pair, err := tls.LoadX509KeyPair(stem+".pem", stem+".key")
	if err != nil {
		s.t.Fatal(err)
	}
	h := &fakeHost{address: address, secure: &tls.Config{Certificates: []tls.Certificate{pair}, InsecureSkipVerify: true}}
	l, err := tls.Listen("tcp", address, h.secure)
	if err != nil {
		s.t.Fatal(err)
	}
	server := &http.Server{
		Handler:  http.HandlerFunc(func(http.ResponseWriter, *http.Request) { h.requests.Add(1) }),
		ErrorLog: log.New(io.Discard, "", 0),
		ConnState: func(_ net.Conn, state http.ConnState) {
			if state == http.StateNew {
				h.connections.Add(1)
			}
		},
	}
	go server.Serve(l)
	s.t.Cleanup(func() { server.Close() })
	return h
}

// offersList tells replica 1 that the host has a newer list of members, as a member would.
func (s *served) offersList(h *fakeHost) {
	c := s.cfg[1]
	identity, err := os.ReadFile(filepath.Join(c.Dir, "replica-1.id"))
	if err != nil {
		s.t.Fatal(err)
	}
	secretNumber := strings.Fields(string(identity))[1]
	query := url.Values{"list": {""}, "at": {"https://" + h.address},
		"has": {`{"version":1000}`}, "proof": {secretNumber}}
	client := http.Client{Transport: &http.Transport{TLSClientConfig: h.secure, DisableKeepAlives: true}}
	answer, err := client.Get("https://" + c.Members[0].Admin + replicaapi.MembersPath + "?" + query.Encode())
	if err != nil || answer.StatusCode != http.StatusOK {
		s.t.Fatalf("the host cannot read the list of members: %v, %v", answer, err)
	}
	answer.Body.Close()
}

// ignoresHost checks that neither replica 1 nor its commands take a list of members from a removed
// member, although the file of replica 1 still has that member's address.
func (s *served) ignoresHost(id int, address, keys string) {
	removed := s.fakeHost(id, address, keys)
	unknown := s.fakeHost(5, testnet.Address(s.t, "127.0.0.1"), keys)
	s.until("replica 1 asks a host that may be a new member", func() bool {
		s.offersList(removed)
		s.offersList(unknown)
		return unknown.requests.Load() > 0
	})
	if n := removed.connections.Load(); n > 0 {
		s.t.Errorf("replica 1 has connected to the removed member %d times", n)
	}
	s.says(0, "admin member list")
	if n := removed.requests.Load(); n > 0 {
		s.t.Errorf("a command has sent %d requests to the removed member", n)
	}
}
