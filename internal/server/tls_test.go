package server

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/consensus/replica"
	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/replicaapi"
	"exchange/internal/server/httpapi"
	"exchange/internal/server/peers"
	"exchange/internal/server/publish"
	"exchange/internal/testnet"
	"exchange/marketdata/client"

	"github.com/fasthttp/websocket"
)

// selfSigned writes a self-signed certificate for 127.0.0.1 and its key into dir. It returns their
// paths, and the configuration of a client that trusts the certificate.
func selfSigned(t *testing.T, dir string) (certificate, key string, trusting *tls.Config) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), IsCA: true,
		BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &private.PublicKey, private)
	if err != nil {
		t.Fatal(err)
	}
	text, err := x509.MarshalECPrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	certificate, key = filepath.Join(dir, "venue.pem"), filepath.Join(dir, "venue.key")
	for path, block := range map[string]*pem.Block{certificate: {Type: "CERTIFICATE", Bytes: der}, key: {Type: "EC PRIVATE KEY", Bytes: text}} {
		if err := os.WriteFile(path, pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	parsed, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	trusted := x509.NewCertPool()
	trusted.AddCert(parsed)
	return certificate, key, &tls.Config{RootCAs: trusted}
}

// The feed, snapshots, WebSocket and REST work over TLS as they do without it. They need no client
// certificate.
func TestMarketDataOverTLS(t *testing.T) {
	dir := t.TempDir()
	certificate, key, trusting := selfSigned(t, dir)
	d := openDay(t)
	cfg := d.r.cfg
	cfg.Gateway.TLSCertificate, cfg.Gateway.TLSKey = certificate, key
	cfg.Gateway.TLSClientAuthority = certificate // only order entry needs client certificates
	m := &cfg.Members[0]
	free := func() string { return testnet.Address(t, "127.0.0.1") }
	*m = config.Member{ID: 1, FIX: m.FIX, ITCH: free(), ITCHTLS: free(), Glimpse: free(), GlimpseTLS: free(), HTTP: free(), HTTPTLS: free()}
	var err error
	d.r.feed, err = publish.Open(d.r.forFeed(), d.r.servedFeed())
	if err != nil {
		t.Fatal(err)
	}
	d.r.loop, d.r.peers = waitingLoop{}, peers.New(d.r.forPeers())
	d.r.http, err = httpapi.Listen(d.r.forHTTP())
	if err != nil {
		t.Fatal(err)
	}
	d.r.feed.Serve()
	d.r.http.Serve(d.r.loop)
	t.Cleanup(func() {
		d.r.http.Close()
		d.r.feed.Close()
	})
	d.r.feed.Admit(d.r.outbox.Feed)
	d.enter(1, "a", book.Buy, 1000, 100, nil)
	d.enter(2, "b", book.Sell, 1000, 30, nil)
	d.r.status.Store(&replicaapi.Status{FeedSession: cfg.FeedSession, FeedNumber: d.r.outbox.Feed.Next() - 1, Time: time.Now().UnixNano()})
	d.give(admin.EndOfDay(d.r.market, nil)[0]) // system event M, at which the day's orders end
	d.r.feed.EndSession(d.r.feed.Store())
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	next := d.r.outbox.Feed.Next()
	last := uint64(0)
	soup := client.Soup{Addresses: []string{m.ITCHTLS}, TLS: trusting}
	if err := soup.Run(ctx, func(number uint64, _ []byte) error {
		last = number
		return nil
	}); err != nil || last+1 != next {
		t.Errorf("the feed over TLS: up to message %d of %d: %v", last, next-1, err)
	}
	snapshot := client.Snapshot{Addresses: []string{m.GlimpseTLS}, TLS: trusting}
	if taken, err := snapshot.Take(ctx); err != nil || taken.Next != next {
		t.Errorf("a snapshot over TLS: %+v %v", taken, err)
	}
	address := m.HTTPTLS
	web := http.Client{Transport: &http.Transport{TLSClientConfig: trusting}, Timeout: time.Minute}
	get := func(path string) (int, string) {
		resp, err := web.Get("https://" + address + path)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		body, _ := io.ReadAll(resp.Body)
		return resp.StatusCode, string(body)
	}
	if status, body := get("/products/ABC-USD/trades"); status != 200 || !strings.Contains(body, `"size":"30"`) {
		t.Errorf("trades over TLS: %d %s", status, body)
	}
	// The routes for replicas and operators are not served on the port http_tls.
	for _, path := range []string{"/v1/status", "/v1/state", "/v1/state/stores?feed=1", "/metrics"} {
		if status, body := get(path); status != 404 {
			t.Errorf("%s over TLS: %d %.80s", path, status, body)
		}
	}
	resp, err := http.Get("http://" + m.HTTP + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if figures, _ := io.ReadAll(resp.Body); resp.StatusCode != 200 || !strings.Contains(string(figures), "\nexchange_ready{") {
		t.Errorf("the figures for who watches: %d %.200s", resp.StatusCode, figures)
	}
	dialer := websocket.Dialer{TLSClientConfig: trusting, HandshakeTimeout: time.Minute}
	conn, _, err := dialer.Dial("wss://"+address+"/ws", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetReadDeadline(time.Now().Add(time.Minute))
	if err := conn.WriteMessage(websocket.TextMessage, []byte(`{"type":"subscribe","product_ids":["ABC-USD"],"channels":["full"],"from_sequence":0}`)); err != nil {
		t.Fatal(err)
	}
	for text := ""; !strings.Contains(text, `"type":"match"`); {
		_, b, err := conn.ReadMessage()
		if err != nil {
			t.Fatalf("WebSocket over TLS: %v after %s", err, text)
		}
		text += string(b)
	}
}

// waitingLoop is the loop of a replica that has not joined a cluster yet.
type waitingLoop struct{ loop }

func (waitingLoop) Waits() string                    { return "it waits for other replicas" }
func (waitingLoop) Status() replica.Status           { return replica.Status{} }
func (waitingLoop) Poisoned() (replica.Poison, bool) { return replica.Poison{}, false }
