package install

import (
	"fmt"
	"net"
	"strconv"

	"exchange/internal/config"
)

// Each port is one of these numbers plus the member's id, and plus a decade for its protocol
// (config.MemberAt). `exchange admin member add` continues such a series.
const (
	basePort    = 9100
	tlsBasePort = 9200
	adminPort   = 9190
)

// member returns the host's addresses. Every member needs the ports itch and http, which have no
// TLS, so they are on the loopback interface.
func (h Host) member() config.Member {
	open := config.MemberAt(h.Name, basePort, h.ID)
	secure := config.MemberAt(h.Name, tlsBasePort, h.ID)
	local := config.MemberAt("127.0.0.1", basePort, h.ID)
	return config.Member{
		ID: h.ID, FIX: open.FIX, OUCH: open.OUCH, Replication: open.Replication,
		ITCHTLS: secure.ITCH, GlimpseTLS: secure.Glimpse, HTTPTLS: secure.HTTP,
		ITCH: local.ITCH, HTTP: local.HTTP,
		Admin: net.JoinHostPort(h.Name, strconv.Itoa(adminPort+h.ID)),
	}
}

const ownSettings = `cluster = %[1]q # the replicas' certificates have this name in them
id = %[2]d
dir = "/var/lib/exchange" # holds the journal
replication.tls_certificate = "%[3]s/replica-%[2]d.pem"
replication.tls_key = "%[3]s/replica-%[2]d.key"
replication.tls_authority = "%[3]s/authority.pem"
gateway.tls_certificate = "%[3]s/server.pem" # clients see this one
gateway.tls_key = "%[3]s/server.key"
`

const sharedSettings = `
# Keep the rest the same on all hosts. More settings: exchange config print-defaults
provider = "tcp"
gateway.tls_always = true # the ports fix and ouch use TLS
# access.metrics_networks = ["192.0.2.9"] # the hosts of Prometheus
`

// memberLine is an inline table, so that a setting at the end of the file belongs to no member.
const memberLine = "  {id=%d, fix=%q, ouch=%q, itch_tls=%q, glimpse_tls=%q, http_tls=%q, " +
	"admin=%q, replication=%q, itch=%q, http=%q},\n"

// foundingFile returns the configuration of one of a new cluster's hosts. It has no reference data,
// because a sample session would be a login that nobody has asked for.
func (h Host) foundingFile(all []Host) []byte {
	text := fmt.Appendf(nil, ownSettings, h.cluster, h.ID, ConfigDir)
	text = append(text, sharedSettings+"members = [\n"...)
	for _, host := range all {
		m := host.member()
		text = fmt.Appendf(text, memberLine,
			m.ID, m.FIX, m.OUCH, m.ITCHTLS, m.GlimpseTLS, m.HTTPTLS, m.Admin, m.Replication, m.ITCH, m.HTTP)
	}
	return append(text, "]\n"...)
}

// joiningFile returns the configuration of a host that gets its other settings from the cluster.
func (h Host) joiningFile(asked Host) []byte {
	text := fmt.Appendf(nil, ownSettings, h.cluster, h.ID, ConfigDir)
	return fmt.Appendf(text, "join = %q # the port admin of any running member\n", "https://"+asked.admin)
}
