package config

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"exchange/internal/cli/shell"
)

// Warnings lists what is allowed and most likely not wanted: secrets that others can read, default
// passwords, certificates that have ended, TLS that nobody uses. file is where the configuration is
// from, empty: nowhere.
func (c *Config) Warnings(file string) (all []string) {
	warn := func(format string, args ...any) { all = append(all, fmt.Sprintf(format, args...)) }
	for _, file := range append([]string{file}, c.included...) {
		if mode, open := readableByOthers(file); open && c.hasSecrets() {
			warn("%s has passwords, and others on this host can read it (mode %04o); use: %s", file, mode, closingCommand(file))
		}
	}
	for _, key := range []struct{ setting, path string }{{"gateway.tls_key", c.Gateway.TLSKey},
		{"replication.tls_key", c.Replication.TLSKey}} {
		if mode, open := readableByOthers(key.path); key.path != "" && open {
			warn("%s: others on this host can read %s (mode %04o); use: %s", key.setting, key.path, mode,
				closingCommand(key.path))
		}
	}
	for _, a := range c.OUCHAccounts {
		if strings.HasPrefix(strings.ToLower(a.Password), defaultPassword) || a.Password != "" &&
			strings.EqualFold(a.Password, a.Username) {
			warn("ouch_accounts: %s has a default password; choose one, and keep only its hash (exchange config hash-password --ouch)", a.Username)
		}
	}
	if c.JournalDir() == "" && c.Records.Days > 0 && c.Records != defaultRecords() {
		warn("[records] has no effect with durability %s: there is no journal, so no orders and trades are kept", c.Durability)
	}
	if c.Provider == "tcp" && runtime.GOOS == "linux" && c.FollowerNap != defaultFollowerNap {
		warn("follower_nap has no effect with provider = 'tcp', because each entry wakes the followers; remove it")
	}
	if err := c.Day.CheckZone(); err != nil {
		warn("%v", err)
	}
	for _, calendar := range c.Calendars {
		if warning := calendar.Warning(c.Day); warning != "" {
			warn("%s", warning)
		}
	}
	all = append(all, c.Disagreements(c.Web.Quote)...)
	all = append(all, c.CaseConflicts(c.Web.Quote)...)
	all = append(all, c.LogonWarnings(c.FIXSessions, c.OUCHAccounts)...)
	c.warnOfTLS(warn, time.Now())
	return all
}

// defaultFollowerNap is the default of the setting follower_nap.
const defaultFollowerNap = Duration(400 * time.Microsecond)

// defaultPassword begins the passwords of Default, which earlier releases wrote into new files.
const defaultPassword = "change-me"

func (c *Config) hasSecrets() bool {
	for _, s := range c.FIXSessions {
		if s.PasswordHash != "" {
			return true
		}
	}
	return len(c.OUCHAccounts)+len(c.Operators) > 0
}

// readableByOthers tells whether others than a file's owner can read it. The group of a file of
// root's may: that is how a service gets its configuration. Nobody reads what is in a directory
// that is closed to them.
func readableByOthers(path string) (mode os.FileMode, open bool) {
	info, err := os.Stat(path)
	if err != nil {
		return 0, false // who opens it says so
	}
	mode = info.Mode().Perm()
	others := os.FileMode(0o044)
	if owner, known := info.Sys().(*syscall.Stat_t); known && owner.Uid == 0 {
		others = 0o004
	}
	if dir, err := os.Stat(filepath.Dir(path)); err == nil && dir.Mode().Perm()&0o001 == 0 {
		others &^= 0o004
	}
	return mode, mode&others != 0
}

// closingCommand returns the command that hides a file from other users. A replica may read root's
// file only through its group, or as one of these other users, and must not lose its access.
func closingCommand(path string) string {
	if info, err := os.Stat(path); err == nil {
		switch owner, known := info.Sys().(*syscall.Stat_t); {
		case !known || owner.Uid != 0:
		case os.Getuid() != 0:
			return fmt.Sprintf("chgrp %d %s && chmod 640 %[2]s", os.Getgid(), shell.Arguments(path))
		case owner.Gid != 0:
			return "chmod 640 " + shell.Arguments(path)
		}
	}
	return "chmod 600 " + shell.Arguments(path)
}

// LogonWarnings lists what this replica's ports and certificates mean for sessions and accounts,
// which may be the file's or a command's.
func (c *Config) LogonWarnings(sessions []FIXSession, accounts []OUCHAccount) (all []string) {
	warn := func(format string, args ...any) { all = append(all, fmt.Sprintf(format, args...)) }
	var certified []string
	for _, s := range sessions {
		if s.Certificate != "" {
			certified = append(certified, s.Name())
		}
	}
	for _, a := range accounts {
		if a.Certificate != "" {
			certified = append(certified, a.Username)
		}
	}
	if len(certified) > 0 && c.Gateway.TLSClientAuthority == "" {
		warn("certificate: %d sessions or accounts need one, like %s, and cannot log on; set gateway.tls_client_authority",
			len(certified), certified[0])
	}
	if len(accounts) > 0 && !slices.ContainsFunc(c.Members, func(m Member) bool { return m.OUCH+m.OUCHTLS != "" }) {
		warn("ouch_accounts: %d cannot log in, like %s: no member has a port for OUCH; set ouch or ouch_tls in [[members]]",
			len(accounts), accounts[0].Username)
	}
	if at := slices.IndexFunc(sessions, func(s FIXSession) bool { return s.CancelOnDisconnect && s.HasNoGrace() }); at >= 0 {
		warn("cancel_grace: 0s, as in %s, means at once, but older releases wrote it for \"not set\"; remove it to "+
			"wait for gateway.cancel_grace, or use 1ms to end this warning", sessions[at].Name())
	}
	return all
}

func (c *Config) warnOfTLS(warn func(string, ...any), now time.Time) {
	g, r := &c.Gateway, &c.Replication
	m, _ := c.Member(c.ID)
	if g.TLSCertificate != "" && !g.TLSAlways && m.FIXTLS+m.OUCHTLS+m.ITCHTLS+m.GlimpseTLS+m.HTTPTLS == "" {
		warn("gateway.tls_certificate: no port uses it; set tls_always, or a port like fix_tls in [[members]]")
	}
	const exposed = "whoever reaches the RDMA network can read orders and take a replica's place; " +
		"keep that network private, or set provider = 'tcp'"
	switch {
	case c.Provider == "verbs" && r.TLSCertificate != "":
		warn("replication.tls_certificate: the transport verbs does not use it and has no TLS: %s",
			exposed)
	case c.Provider == "verbs" && !loopback(m.Replication):
		warn("replication: the transport verbs has no TLS: %s", exposed)
	case c.Provider != "tcp" && r.TLSCertificate != "" && m.Admin == "":
		warn("replication.tls_certificate: the transport %s does not use it", c.Provider)
	}
	if r.AllowPlain && r.TLSCertificate == "" && c.Provider == "tcp" && !loopback(m.Replication) {
		warn("replication.allow_plain: whoever reaches %s can take a replica's place; set replication.tls_*",
			m.Replication)
	}
	if g.Rings != "" && !c.AsksOverTLS() {
		warn("gateway.rings: clients run on this host, and without TLS a program there can pose " +
			"as a replica; set replication.tls_*, and give all members the port admin")
	}
	faults, expiries := c.CheckCertificates()
	for _, fault := range faults {
		warn("%v", fault)
	}
	for _, text := range expiries.Warnings(now) {
		warn("%s", text)
	}
}
