package replicaapi

import (
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"exchange/internal/failure"
)

func TestARefusedCertificateIsNotAClosedConnection(t *testing.T) {
	for asks, want := range map[tls.ClientAuthType]bool{tls.RequireAnyClientCert: true, tls.NoClientCert: false} {
		closes := func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }
		replica := httptest.NewUnstartedServer(http.HandlerFunc(closes))
		replica.TLS = &tls.Config{ClientAuth: asks}
		replica.StartTLS()
		defer replica.Close()
		c := NewClient(Options{TLS: replica.Client().Transport.(*http.Transport).TLSClientConfig})
		_, asked := c.Get(replica.URL, StatusPath, time.Minute, nil)
		_, sent := c.DoOnce(t.Context(), http.MethodPost, replica.URL, StatusPath, "", time.Minute)
		for _, err := range []error{asked, sent} {
			if err == nil || failure.Refused(err) != want || strings.Contains(err.Error(), "certificate") != want {
				t.Errorf("%v: got %v, want a refusal: %t", asks, err, want)
			}
		}
	}
}
