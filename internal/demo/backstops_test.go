package demo

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"exchange/internal/client/rest"
)

func TestBackstopsGoToTheirOwnInstrumentAmongThoseWithOneBase(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `[{"id": "ABC-EUR", "base_currency": "ABC"}, {"id": "ABC-USD", "base_currency": "ABC"}]`)
	}))
	defer server.Close()
	client := rest.New(rest.Key{}, server.URL)
	defer client.HTTP.CloseIdleConnections()
	for range 50 { // a search in a map finds either product by chance
		k := backstopKeeper{client: client, symbol: "ABC", listedID: "ABC-USD"}
		err := k.findProduct(t.Context())
		if err != nil || k.product != "ABC-USD" {
			t.Fatalf("the product is %q: %v", k.product, err)
		}
	}
}
