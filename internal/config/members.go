package config

import (
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
)

// addressSetting is one address of a member.
type addressSetting struct {
	key, address string
	needed       bool // not with provider shm, for replication
}

// addresses lists a member's addresses in the file's order, without those of its line, which others
// may share.
func (m *Member) addresses() []addressSetting {
	return []addressSetting{
		{"fix", m.FIX, true}, {"ouch", m.OUCH, false}, {"fix_tls", m.FIXTLS, false}, {"ouch_tls", m.OUCHTLS, false},
		{"itch_tls", m.ITCHTLS, false},
		{"glimpse_tls", m.GlimpseTLS, false}, {"http_tls", m.HTTPTLS, false}, {"itch", m.ITCH, true},
		{"mold_request", m.MoldRequest, false},
		{"glimpse", m.Glimpse, false}, {"http", m.HTTP, true}, {"http_public", m.HTTPPublic, false},
		{"admin", m.Admin, false}, {"replication", m.Replication, true},
	}
}

// All lists the member's addresses that are set, without the destinations of its MoldUDP64 line.
func (m *Member) All() (all []string) {
	for _, a := range m.addresses() {
		if a.address != "" {
			all = append(all, a.address)
		}
	}
	return all
}

// Address is where a replica listens, and the setting that says so.
type Address struct{ Setting, Address string }

// Addresses are those at which this replica listens over TCP; replicas with shm need none for
// replication.
func (c *Config) Addresses() (all []Address) {
	m, _ := c.Member(c.ID)
	for _, a := range m.addresses() {
		if a.address != "" && (a.key != "replication" || c.Provider == "tcp") {
			all = append(all, Address{a.key, a.address})
		}
	}
	if c.Pprof != "" {
		all = append(all, Address{"pprof", c.Pprof})
	}
	return all
}

var siteName = regexp.MustCompile(`^[\w.-]{0,32}$`)

const wrongID = "members: id %d: ids are 1..16, each once"

func (k *checker) members() {
	k.seats()
	k.memberList()
}

func (k *checker) memberList() {
	seen := map[int]bool{}
	users := map[string]string{}
	for n := range k.Members {
		m := &k.Members[n]
		key := fmt.Sprintf("members[%d]", n)
		if m.ID < 1 || m.ID > 16 || seen[m.ID] {
			k.wrong(key+".id", wrongID, m.ID)
		}
		seen[m.ID] = true
		if !siteName.MatchString(m.Site) {
			k.wrong(key+".site", "members: id %d: site = %q; write up to 32 letters, digits, dots, - and _", m.ID, m.Site)
		}
		if m.Mold != "" {
			if _, err := MoldDestinations(m.Mold); err != nil {
				k.wrong(key+".mold", "members: id %d: %v", m.ID, err)
			}
		}
		for _, a := range m.addresses() {
			k.address(m, key+"."+a.key, a, users)
		}
	}
	if !seen[k.ID] {
		k.wrong("id", "id: %d is not among the members; add a [[members]] table for it", k.ID)
	}
	k.hosts()
}

// address looks at one address. users has who uses each address that was seen before.
func (k *checker) address(m *Member, key string, a addressSetting, users map[string]string) {
	if a.address == "" && (!a.needed || a.key == "replication" && k.Provider == "shm") {
		return
	}
	port, err := portOf(a.address)
	if err != nil {
		k.wrong(key, "members: id %d: %s = %q %v; write it like '127.0.0.1:9101'", m.ID, a.key, a.address, err)
		return
	}
	if port == 0 {
		return // the system chooses
	}
	host, _, _ := net.SplitHostPort(a.address)
	if hostOf(a.address) == "" {
		host = m.host() // members on other hosts may use the same port
	}
	for _, same := range []string{net.JoinHostPort(host, fmt.Sprint(port)),
		fmt.Sprintf("%d on every address of member %d", port, m.ID)} {
		if other, taken := users[same]; taken {
			k.wrong(key, "members: id %d: %s = %q is used by %s already; give each its own port", m.ID, a.key,
				a.address, other)
			return
		}
	}
	user := fmt.Sprintf("%s of member %d", a.key, m.ID)
	users[net.JoinHostPort(host, fmt.Sprint(port))] = user
	if hostOf(a.address) == "" {
		users[fmt.Sprintf("%d on every address of member %d", port, m.ID)] = user
	}
}

// hosts refuses members that cannot reach each other's memory.
func (k *checker) hosts() {
	var first, other *Member // on different hosts
	for n := range k.Members {
		if m := &k.Members[n]; other == nil && Apart(&k.Members[0], m) {
			first, other = &k.Members[0], m
		}
	}
	if other == nil {
		return
	}
	if k.Provider == "shm" {
		k.wrong("provider", "provider: shm reaches processes of one host, and members %d and %d are on %s and %s; choose tcp or verbs", first.ID, other.ID, first.host(), other.host())
		return
	}
	for n, m := range k.Members {
		if host := hostOf(m.Replication); m.Replication != "" && (host == "" || host == "localhost") {
			k.wrong(fmt.Sprintf("members[%d].replication", n),
				"members: id %d: replication = %q: members on other hosts cannot reach it; name an address of the host",
				m.ID, m.Replication)
		}
	}
}

// Apart tells whether two members are on different hosts.
func Apart(a, b *Member) bool {
	away, here := a.hosts()
	other, otherHere := b.hosts()
	if len(away) > 0 && len(other) > 0 {
		return !slices.ContainsFunc(away, func(h string) bool { return slices.Contains(other, h) })
	}
	return len(away) == 0 && here && !otherHere || len(other) == 0 && otherHere && !here
}

// FromOtherHosts returns the member with the addresses that other hosts connect to. Its loopback
// ports are left out, and a port that listens on all addresses gets the member's host.
func (m Member) FromOtherHosts() Member {
	own := m.host()
	for key, value := range m.addressFields {
		_, port, _ := net.SplitHostPort(value.String())
		switch host := hostOf(value.String()); {
		case key == "mold": // the member sends to these addresses
		case host == "localhost", host == "" && own == "localhost":
			value.SetString("")
		case host == "":
			value.SetString(net.JoinHostPort(own, port))
		}
	}
	return m
}

// host names one host of the member's.
func (m *Member) host() string {
	away, _ := m.hosts()
	return append(away, "localhost")[0]
}

// hosts lists the member's addresses that other hosts reach; here: it has some that this host
// reaches by loopback.
func (m *Member) hosts() (away []string, here bool) {
	for _, a := range m.addresses() {
		switch host := hostOf(a.address); {
		case a.address == "":
		case host == "localhost" || host == "":
			here = true
		default:
			away = append(away, host)
		}
	}
	slices.Sort(away)
	return slices.Compact(away), here
}

// portsOfFile refuses port 0: what the system chooses nobody else knows.
func (c *Config) portsOfFile() (found []Problem) {
	for n := range c.Members {
		m := &c.Members[n]
		for _, a := range m.addresses() {
			if port, err := portOf(a.address); err == nil && port == 0 && strings.Contains(a.address, ":") {
				found = append(found, Problem{key: fmt.Sprintf("members[%d].%s", n, a.key),
					Text: fmt.Sprintf("members: id %d: %s = %q has no port from 1 to 65535 after the colon; others have to know it", m.ID, a.key, a.address)})
			}
		}
	}
	return found
}
