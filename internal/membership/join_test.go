package membership

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"exchange/consensus/replica"
)

func TestAHostWithoutAJournalAsksItsSavedMembers(t *testing.T) {
	gone := httptest.NewServer(http.NotFoundHandler())
	defer gone.Close()
	running := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"cluster": "c", "numbers": true, "list": {"version": 5, "members": [{"id": 2}, {"id": 3}]}}`)
	}))
	defer running.Close()
	p := *testProgram
	p.ReadFile = func([]byte) (List, error) {
		return List{Members: []Member{{ID: 2, Addresses: map[string]string{"state": running.URL}}, {ID: 3}}}, nil
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	on := replica.Config{Cluster: "c", ID: 3, Dir: t.TempDir(), Join: gone.URL}
	if list, err := p.awaitMembers(ctx, on, []byte("saved")); err != nil || list.Version != 5 {
		t.Errorf("got %v, %v", list, err)
	}
}
