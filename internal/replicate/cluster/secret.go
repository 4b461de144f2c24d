package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
)

// secrets returns those of which a request to the port state needs one. Without the setting secret
// it is the password of Redis: nobody is to get the data with less than a client needs.
func (c *Config) secrets() []string {
	secret := cmp.Or(c.Secret, c.Redis.Password)
	switch {
	case secret == "":
		return nil
	case c.PreviousSecret == "":
		return []string{secret}
	}
	return []string{secret, c.PreviousSecret}
}

func (c *Config) checkSecrets() error {
	if c.PreviousSecret != "" && len(c.secrets()) == 0 {
		return errors.New("previous_secret: there is no current secret; set secret, or remove previous_secret")
	}
	switch {
	case c.ReplicationTLS && c.Provider != "tcp":
		return errors.New("replication_tls: only the transport tcp has TLS; set provider = 'tcp', or remove replication_tls")
	case c.ReplicationTLS && len(c.secrets()) == 0:
		return errors.New("replication_tls: its keys come from the secret, and there is none; set secret")
	}
	return nil
}

// CheckAccess refuses a member whose ports would give the data to other hosts without a secret or a
// password, or to those whom Redis would refuse. Only a replica checks this, so that a command can
// still use an older file.
func (c *Config) CheckAccess(application string, m Member) error {
	return errors.Join(c.checkMemberPorts(m), c.checkClientPorts(application, m), c.checkReplication(m))
}

func (c *Config) checkMemberPorts(m Member) error {
	const advice = "set the same secret in the files of all members"
	switch {
	case len(c.secrets()) > 0:
		return nil
	case c.Redis.hasOwnLogins():
		return errors.New("secret is not set, so the port state would give all data to clients that Redis refuses; " +
			advice + ". In a rolling upgrade, use the password of requirepass or of the user default, if there is one")
	case reachesOtherHosts(m.State):
		return fmt.Errorf("secret is not set, so other hosts could read all data at state = %q; %s", m.State, advice)
	case reachesOtherHosts(m.Replication) && c.Provider != "shm":
		return fmt.Errorf("secret is not set, and other hosts reach replication = %q; %s", m.Replication, advice)
	}
	return nil
}

// checkReplication does not choose TLS by itself, because members with and without it do not
// connect, and the others may be running.
func (c *Config) checkReplication(m Member) error {
	if !reachesOtherHosts(m.Replication) || c.Provider == "shm" || c.ReplicationTLS || c.AllowPlain {
		return nil
	}
	return fmt.Errorf("other hosts could pose as a replica at replication = %q; stop all members, and put "+
		"replication_tls = true at the top of their files. For a rolling upgrade or for verbs, let only the "+
		"replicas reach that address, and put allow_plain = true there instead", m.Replication)
}

func (c *Config) checkClientPorts(application string, m Member) error {
	addresses := []string{m.Clients, m.Sentinel}
	open := slices.IndexFunc(addresses, reachesOtherHosts)
	// Without a certificate of its own, the replica uses no TLS, and so asks for none.
	certifies := c.Redis.ClientCA != "" && c.Redis.Certificate != ""
	switch {
	case open < 0 || c.AllowNoCredentials:
		return nil
	case application != "redis":
		return fmt.Errorf("other hosts could read and change all data at %s, because clients of %s have no password; "+
			"let only trusted hosts reach that address, and put allow_no_credentials = true at the top of the file",
			addresses[open], application)
	case c.Redis.Password == "" && !certifies:
		return fmt.Errorf("other hosts could use %s without a password; set password or tls_client_ca in [redis]. "+
			"If Redis' own settings require a login, or only trusted hosts reach that address, "+
			"put allow_no_credentials = true at the top of the file", addresses[open])
	}
	return nil
}

// hasOwnLogins reports whether Redis may ask its clients for something else than Redis.Password.
func (r *Redis) hasOwnLogins() bool {
	return r.ClientCA != "" || slices.ContainsFunc(slices.Collect(strings.Lines(strings.Join(r.Settings, "\n"))),
		func(line string) bool {
			words := strings.Fields(strings.ToLower(line))
			return len(words) > 0 && slices.Contains([]string{"requirepass", "user", "aclfile", "include"}, words[0])
		})
}

// reachesOtherHosts reports whether a port at this address may be open to other hosts. A host name
// counts as open, because it may stand for any address.
func reachesOtherHosts(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	at, err := netip.ParseAddr(host)
	return address != "" && host != "localhost" && (err != nil || !at.IsLoopback())
}

// OnOneHost reports whether only this host reaches the members.
func OnOneHost(members []Member) bool {
	return !slices.ContainsFunc(members, func(m Member) bool { return reachesOtherHosts(m.State) })
}
