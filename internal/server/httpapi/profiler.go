package httpapi

import (
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/pprof"
	"net/netip"
	"time"

	"exchange/internal/names"
	"exchange/internal/proxied"
)

// ServeProfiler serves Go's profiler at the address until the returned listener is closed. It does
// nothing if the address is empty. The profiler is for users on this host. So it refuses requests
// that come through a proxy. To prevent DNS rebinding, it also refuses any name but localhost in
// the Host header.
func ServeProfiler(address string) (net.Listener, error) {
	if address == "" {
		return nil, nil
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		return nil, fmt.Errorf("pprof: the port cannot be opened: %w; %s", err, names.ListenAdvice(err, "the setting"))
	}
	routes := http.NewServeMux()
	routes.HandleFunc("/debug/pprof/", pprof.Index)
	routes.HandleFunc("/debug/pprof/cmdline", pprof.Cmdline)
	routes.HandleFunc("/debug/pprof/profile", pprof.Profile)
	routes.HandleFunc("/debug/pprof/symbol", pprof.Symbol)
	routes.HandleFunc("/debug/pprof/trace", pprof.Trace)
	server := &http.Server{ReadHeaderTimeout: 5 * time.Second, MaxHeaderBytes: 1 << 13,
		Handler: http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
			if err := proxied.Check(maps.Keys(q.Header)); err != nil {
				http.Error(w, err.Error(), http.StatusForbidden)
				return
			}
			host, _, _ := net.SplitHostPort(q.Host)
			if _, err := netip.ParseAddr(host); err != nil && host != "localhost" {
				http.Error(w, "use the address of this host", http.StatusForbidden)
				return
			}
			routes.ServeHTTP(w, q)
		})}
	go func() { _ = server.Serve(l) }()
	return l, nil
}
