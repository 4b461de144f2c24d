package node

import (
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"

	"exchange/internal/membership"
	"exchange/internal/replicate/cluster"
)

// memberRoutes serves the commands admin member, and the settings for a host that joins.
func memberRoutes(host *membership.Host, cfg *cluster.Config) http.Handler {
	routes := http.NewServeMux()
	routes.HandleFunc("GET "+membership.SettingsPath, func(w http.ResponseWriter, _ *http.Request) {
		text, err := cfg.ClusterSettings(host)
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		_, _ = w.Write(text) // the host asks again
	})
	routes.HandleFunc("POST "+cluster.MemberPath, func(w http.ResponseWriter, q *http.Request) {
		name := strings.TrimPrefix(q.URL.Path, cluster.MemberPath)
		at := slices.IndexFunc(membership.Verbs, func(v membership.Verb) bool { return v.Name == name })
		if at < 0 || q.Header.Get("Origin") != "" { // no web page may change anything
			http.NotFound(w, q)
			return
		}
		err := q.ParseForm()
		var request membership.Request
		if err == nil {
			request, err = host.ParseRequest(&membership.Verbs[at], q.Form)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		switch p, err := host.Round(&request); {
		case errors.Is(err, membership.ErrAgain):
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		case err != nil:
			http.Error(w, err.Error(), http.StatusConflict)
		default:
			p.Differences = cfg.Differences()
			w.Header().Set("Content-Type", "application/json")
			_ = json.NewEncoder(w).Encode(p)
		}
	})
	return routes
}
