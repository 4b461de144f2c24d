//go:build long

package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"exchange/internal/replicate/bench"
)

func TestBenchHasEveryApplicationAndSetup(t *testing.T) {
	needs(t, "redis-server", "apt install redis-server")
	needs(t, "memcached", "apt install memcached")
	out, status := run(t, nil, "bench", "--rounds", "1", "--phase", "10ms", "--json")
	var report bench.Run
	if err := json.Unmarshal([]byte(out[max(0, strings.Index(out, "{")):]), &report); err != nil || status != 0 {
		t.Fatalf("status %d: %v\n%s", status, err, out)
	}
	measured := map[string]bool{}
	for _, f := range report.Figures {
		measured[fmt.Sprint(f.Name, " ", f.Params["setup"], " ", f.Params["clients"])] = f.Samples > 0
	}
	for _, want := range []string{"redis_set wait1 1", "redis_set replicated 4", "redis_get proxy 1", "memcached_set plain 4",
		"memcached_set replicated 1", "kv_put replicated 4"} {
		if !measured[want] {
			t.Errorf("no figure for %s in %v", want, measured)
		}
	}
}
