package replicaapi

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"exchange/internal/failure"

	"github.com/valyala/fasthttp"
)

// slowReplica starts a port with TLS that completes only its first handshake. It closes begun when
// that handshake has arrived, and continues when the caller closes resume.
func slowReplica(t *testing.T, asks tls.ClientAuthType) (c *Client, address string, begun, resume chan struct{}) {
	begun, resume = make(chan struct{}), make(chan struct{})
	var handshakes atomic.Int32
	replica := httptest.NewUnstartedServer(http.HandlerFunc(echo))
	replica.TLS = &tls.Config{ClientAuth: asks, GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		if handshakes.Add(1) > 1 {
			<-t.Context().Done()
			return nil, io.EOF
		}
		close(begun)
		<-resume
		return nil, nil
	}}
	replica.Config.ErrorLog = log.New(io.Discard, "", 0)
	replica.StartTLS()
	t.Cleanup(replica.Close)
	c = NewClient(Options{TLS: replica.Client().Transport.(*http.Transport).TLSClientConfig})
	return c, replica.URL, begun, resume
}

func TestALateHandshakeServesTheNextRequest(t *testing.T) {
	c, address, begun, resume := slowReplica(t, tls.NoClientCert)
	for timeout := 10 * time.Millisecond; ; timeout *= 2 { // on a busy host, the dial itself may time out
		if _, err := c.Get(address, StatusPath, timeout, nil); errors.Is(err, fasthttp.ErrTimeout) {
			break
		}
	}
	<-begun
	close(resume)
	if _, err := c.Get(address, StatusPath, time.Minute, new(string)); err != nil {
		t.Error(err)
	}
}

func TestALateHandshakeServesTheNextDownload(t *testing.T) {
	c, address, begun, resume := slowReplica(t, tls.NoClientCert)
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		<-begun
		cancel()
	}()
	if _, err := c.Open(ctx, address, IDsPath); err == nil {
		t.Fatal("a frozen replica has answered")
	}
	close(resume)
	file, err := c.Download(t.Context(), address, IDsPath)
	if err != nil {
		t.Fatal(err)
	}
	file.Close()
}

// On a busy host, there is no time for a second handshake.
func TestOneHandshakeShowsARefusedCertificate(t *testing.T) {
	c, address, _, resume := slowReplica(t, tls.RequireAnyClientCert)
	close(resume)
	if _, err := c.Get(address, StatusPath, time.Minute, nil); !failure.Refused(err) {
		t.Error(err)
	}
}
