package ports

import (
	"io"
	"net"
	"testing"

	"exchange/internal/config"
	"exchange/internal/gateway/admission"

	"github.com/rs/zerolog"
)

// The limits per address apply to each client of a proxy separately. The ports "http" and "admin"
// do not accept a PROXY header, so nobody can claim a member's address there.
func TestWhichPortsTakeTheProxyProtocol(t *testing.T) {
	cfg := config.Default()
	cfg.Access.ProxyNetworks = []string{"127.0.0.0/8"}
	cfg.Feed.MaxPerAddress, cfg.Feed.MaxSnapshotsPerAddress = 1, 1
	ports := New(&cfg, zerolog.Nop())
	ports.Limits.HTTPPublic = admission.New(admission.Limits{Connections: 1})
	for setting, takes := range map[string]bool{"itch": true, "glimpse": true, "http_public": true, "http": false, "admin": false} {
		opened, err := ports.Listen(Port{Setting: setting, Address: "127.0.0.1:0"})
		if err != nil {
			t.Fatal(err)
		}
		defer opened[0].Close()
		for _, client := range []string{"192.0.2.7", "192.0.2.8"} {
			proxy, err := net.Dial("tcp", opened[0].Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			defer proxy.Close()
			_, _ = io.WriteString(proxy, "PROXY TCP4 "+client+" 127.0.0.1 40000 9121\r\n")
			conn, err := opened[0].Accept()
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			if from := admission.AddressOf(conn.RemoteAddr()).String(); (from == client) != takes {
				t.Errorf("%s: the connection of %s is from %s", setting, client, from)
			}
		}
	}
}
