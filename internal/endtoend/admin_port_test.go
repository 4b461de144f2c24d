//go:build long

package endtoend

import (
	"crypto/tls"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/logon"
)

// Every operation works on the port admin: with a replica's certificate, and with an operator's
// password. The record has the operator's name in both cases.
func TestOperationsOnThePortAdmin(t *testing.T) {
	pems := t.TempDir()
	certificates(t, pems, "authority", "replica-1.served")
	authority, own := filepath.Join(pems, "authority.pem"), filepath.Join(pems, "replica-1.served")
	s := newServed(t, func(c *config.Config) {
		c.Members, c.Access.HTTPAdministration = c.Members[:1], config.AdministrationNone
		m, r := &c.Members[0], &c.Replication
		m.Admin, m.OUCH = m.OUCH, "" // this port is free
		r.TLSCertificate, r.TLSKey, r.TLSAuthority = own+".pem", own+".key", authority
		c.Operators = []config.Operator{{Name: "ann", PasswordHash: logon.HashPassword("secret", logon.PassingHashCost)}}
	})
	s.start(1)
	s.until("operators can act", func() bool {
		out, _, status := run(t, "", "status", "-c", s.file[1], "--json")
		return status == 0 && strings.Contains(out, fmt.Sprintf(`"behaviour": %d,`, book.NewestVersion))
	})
	password := filepath.Join(pems, "password")
	if err := os.WriteFile(password, []byte("secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	says := func(want int, text, command string, flags []string) {
		t.Helper()
		args := append(strings.Fields("admin "+command), flags...)
		if out, errs, status := run(t, "", args...); status != want || !strings.Contains(out+errs, text) {
			t.Errorf("%v: status %d, want %d and %q\n%s%s", args, status, want, text, out, errs)
		}
	}
	session := s.cfg[1].FIXSessions[0]
	port := []string{"--http", "https://" + s.cfg[1].Members[0].Admin, "--tls-authority", authority}
	for name, flags := range map[string][]string{
		"bob": {"-c", s.file[1], "--operator", "bob"},
		"ann": append([]string{"--operator", "ann", "--password-file", password}, port...),
	} {
		says(0, "0 orders in ABC cancelled", "cancel-orders --symbol ABC", flags)
		says(0, "is blocked", "block "+session.Participant, flags)
		says(0, "is not blocked now", "unblock "+session.Participant, flags)
		says(0, "has no connection now", "disconnect "+session.Sender, flags)
		says(0, name+": 0 orders in ABC cancelled", "actions", flags)
		says(0, "is halted", "halt ABC", flags)
		says(0, "ABC trades", "resume ABC", flags)
		says(0, "the day has ended", "end-day", flags)
		says(0, "the next day has begun", "new-day --id day-of-"+name, flags)
	}
	secure, err := new(s.cfg[1]).InnerTLS()
	if err != nil {
		t.Fatal(err)
	}
	secure.MinVersion, secure.MaxVersion = tls.VersionTLS12, tls.VersionTLS12 // as nginx 1.22 asks
	if conn, err := tls.Dial("tcp", s.cfg[1].Members[0].Admin, secure); err != nil {
		t.Errorf("TLS 1.2: %v", err)
	} else {
		conn.Close()
	}
	says(exitCannotRun, "participant is empty", "cancel-orders --symbol ABC --participant=", port)
	says(exitCannotRun, "a login is needed", "block "+session.Participant, port)
}
