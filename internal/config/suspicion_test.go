package config

import (
	"strings"
	"testing"
	"time"

	"exchange/consensus/replica"
)

func TestSuspectAfter(t *testing.T) {
	for _, c := range []struct {
		serve, text string
		want        time.Duration
		says        string
	}{
		{"all", "", 0, ""}, {"leader", "", replica.SuspectNever, ""}, {"all", "off", replica.SuspectNever, ""}, {"", "1ms", time.Millisecond, ""},
		{"", "5", 0, "like '5ms'"}, {"", "0s", 0, "write 'off'"}, {"", "98ms", 0, "has no effect"},
	} {
		cfg := Default()
		cfg.Gateway.Serve, cfg.Timing.SuspectAfter = c.serve, c.text
		host, err := cfg.Host()
		if host.SuspectAfter != c.want || (err == nil) != (c.says == "") || err != nil && !strings.Contains(err.Error(), c.says) {
			t.Errorf("%q: %v, %v; want %v, %q", c.text, host.SuspectAfter, err, c.want, c.says)
		}
	}
}
