package replica

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestAFailedRequestDoesNotShowTheSecretNumber(t *testing.T) {
	t.Parallel()
	broken := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		panic(http.ErrAbortHandler)
	}))
	t.Cleanup(broken.Close)
	_, err := new(Config).askList(t.Context(), broken.Client(), broken.URL, proof(123456789))
	if err == nil || strings.Contains(err.Error(), "123456789") {
		t.Errorf("the request ended with %v", err)
	}
}
