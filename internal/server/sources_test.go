package server

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"exchange/internal/config"
	"exchange/internal/replicaapi"
	"exchange/internal/wait"
)

func TestDownloadsBeginWithAMemberThatAnswers(t *testing.T) {
	frozen := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-t.Context().Done() }))
	t.Cleanup(frozen.Close)
	running := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(running.Close)
	cfg := &config.Config{ID: 1, Members: []config.Member{
		{ID: 1}, {ID: 2, HTTP: frozen.Listener.Addr().String()}, {ID: 3, HTTP: running.Listener.Addr().String()}}}
	client := replicaapi.NewClient(replicaapi.Options{})
	var order []config.Member
	wait.Until(t.Context(), func() bool { // on a busy host, even the running member may time out
		order = answeringFirst(cfg, client)
		return order[0].ID == 3
	})
	if len(order) != 2 || order[1].ID != 2 {
		t.Errorf("the members are asked in the order %v", order)
	}
}
