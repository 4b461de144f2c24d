package publish

import (
	"net"
	"strings"
	"testing"

	"exchange/internal/config"
)

// If any of the feed's ports cannot be opened, the other ports are closed again, and the error
// names the port's setting.
func TestAFeedPortInUseIsAnError(t *testing.T) {
	for _, setting := range []string{"itch", "glimpse", "mold_request"} {
		l, err := net.Listen("tcp4", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		taken := l.Addr().String()
		if setting == "mold_request" {
			conn, err := net.ListenPacket("udp4", taken)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
		}
		cfg := lineConfig(t)
		free := func() string { return "127.0.0.1:0" }
		m := config.Member{ID: cfg.ID, ITCH: free(), Glimpse: free(), MoldRequest: free()}
		*map[string]*string{"itch": &m.ITCH, "glimpse": &m.Glimpse, "mold_request": &m.MoldRequest}[setting] = taken
		cfg.Members = []config.Member{m}
		ports, err := openFeed(t, cfg)
		if ports != nil || err == nil || !strings.Contains(err.Error(), setting) {
			t.Errorf("%s is in use: %v, %v", setting, ports, err)
		}
	}
}
