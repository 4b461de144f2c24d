package ports

import (
	"bytes"
	"strings"
	"testing"

	"exchange/internal/config"

	"github.com/rs/zerolog"
)

// The cluster's list of members may give this replica a TLS port, although its own configuration
// file has no certificate. That port must stay closed.
func TestATLSPortIsNeverPlain(t *testing.T) {
	cfg := config.Default()
	for _, setting := range []string{"itch_tls", "glimpse_tls", "http_tls"} {
		var log bytes.Buffer
		opened, err := New(&cfg, zerolog.New(&log)).Listen(Port{Setting: setting, Address: "127.0.0.1:0"})
		if len(opened) > 0 || err != nil || !strings.Contains(log.String(), setting) {
			t.Errorf("%s: %d ports are open, %v; the log has %s", setting, len(opened), err, &log)
		}
	}
}
