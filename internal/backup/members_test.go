package backup

import (
	"encoding/json"
	"strings"
	"testing"

	"exchange/internal/config"
)

// In a cluster from config init, the port http has the same loopback address on every host.
func TestTheWarningAboutMembersNamesTheirHosts(t *testing.T) {
	at := func(host string) []config.Member {
		return []config.Member{{ID: 1, HTTP: "127.0.0.1:9151", Admin: host + ":9191"}}
	}
	c := &config.Config{ID: 1, Members: at("192.0.2.3")}
	c.Replication.TLSCertificate = "replica-1.pem"
	list, err := json.Marshal(map[string]any{
		"format": 1, "version": 1, "members": c.Program().Replicas(config.Listed(at("192.0.2.7"))),
	})
	must(t, err)
	s := source{members: string(list)}
	s.Config = c
	var copied Copied
	must(t, s.compareMembers(&copied))
	warning := strings.Join(copied.Warnings, "\n")
	for _, want := range []string{"the files: 1 at https://192.0.2.3:9191", "The backup had 1 at https://192.0.2.7:9191"} {
		if !strings.Contains(warning, want) {
			t.Errorf("%q lacks %q", warning, want)
		}
	}
}
