//go:build long

package endtoend

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"exchange/internal/admin"
	"exchange/internal/config"
)

// admin runs a command of exchange admin, which must succeed.
func (s *served) admin(stdin string, args ...string) string {
	s.t.Helper()
	out, errs, status := run(s.t, stdin, slices.Concat([]string{"admin"}, args, []string{"-c", s.file[1]})...)
	if status != 0 {
		s.t.Fatalf("admin %v: status %d: %s%s", args, status, out, errs)
	}
	return out
}

// logsIn tells whether an OUCH account can log in.
func (s *served) logsIn(name, password string) bool {
	var addresses []string
	for _, m := range s.cfg[1].Members {
		addresses = append(addresses, m.OUCH)
	}
	out, errs, _ := run(s.t, "quit\n", "client", "--ouch", strings.Join(addresses, ","), "--username", name, "--password", password)
	return strings.Contains(out+errs, "logged in")
}

func (s *served) differences(id, want int) {
	s.t.Helper()
	s.until(fmt.Sprintf("replica %d counts %d differences", id, want), func() bool {
		n, is := figure(s.scrape(id), "exchange_file_differences")
		return is && int(n) == want
	})
}

// Commands change the whole cluster. A restart with an edited old file and another leader undo
// nothing, and only the differences that no command explains are named.
func TestReferenceDataOfACluster(t *testing.T) {
	t.Parallel()
	s := newServed(t, nil)
	s.startAll()
	leader := s.whole()
	s.until("the rules keep reference data", func() bool {
		status, _ := s.ask(leader, "/v1/export")
		return status == 200
	})
	follower, old := leader%3+1, s.cfg[leader%3+1]

	var added admin.Changes
	if err := json.Unmarshal([]byte(s.admin("", "account", "add", "NEW", "--participant", "FIRM1", "--json")), &added); err != nil {
		t.Fatal(err)
	}
	s.admin("typed\n", "account", "change", "OUCH2", "--ask-password", "--operator", "ann")
	s.admin("", "instrument", "remove", "DEF")
	if _, errs, status := run(t, "", "admin", "session", "add", "S", "--password-file", s.file[1], "-c", s.file[1]); status != 2 ||
		!strings.Contains(errs, "--new-password-file") {
		t.Errorf("the operator's password in the place of the session's: status %d: %s", status, errs)
	}
	s.signal(follower, syscall.SIGHUP)
	s.log[follower].wait(t, "configuration reloaded", 1) // although the file is older than the commands

	edited := old
	edited.OUCHAccounts = slices.Clone(old.OUCHAccounts)
	edited.OUCHAccounts[0].Password = "edited"
	s.write(follower, edited)
	s.signal(follower, syscall.SIGINT)
	_ = s.wait(follower)
	s.start(follower)
	s.whole()
	s.differences(follower, 1)
	s.log[follower].wait(t, "account OUCH1: the file has another password", 1)
	// The commands have the token of replica 1, which may stop next. A restarted replica learns
	// that token at its first use.
	s.until("the restarted replica knows the token", func() bool {
		status, _ := s.askWith(s.token(1), follower, "/v1/status?full")
		return status == 200
	})
	leader = s.leader(0)
	if leader == follower {
		leader = follower%3 + 1 // any other replica may stop
	}
	s.signal(leader, syscall.SIGINT)
	_ = s.wait(leader)
	s.leader(leader)
	for name, password := range map[string]string{"NEW": added.Password, "OUCH1": old.OUCHAccounts[0].Password, "OUCH2": "typed"} {
		if !s.logsIn(name, password) {
			t.Errorf("%s cannot log in with its password", name)
		}
	}
	if s.logsIn("OUCH1", "edited") {
		t.Error("a restart has changed a password")
	}
	for _, command := range []string{"status", "doctor"} {
		out, _, _ := run(t, "", command, "-c", s.file[follower])
		if !strings.Contains(out, "account OUCH1") {
			t.Errorf("%s does not name the account in which the files disagree:\n%s", command, out)
		}
		for _, unwanted := range []string{"account NEW is", "instrument DEF", "admin apply", "different settings"} {
			if strings.Contains(out, unwanted) {
				t.Errorf("%s says %q:\n%s", command, unwanted, out)
			}
		}
	}

	bare := old
	bare.Instruments, bare.Participants, bare.FIXSessions, bare.OUCHAccounts = nil, nil, nil, nil
	s.write(follower, bare)
	s.signal(follower, syscall.SIGHUP)
	s.log[follower].wait(t, "account OUCH1 is in the cluster only, and stays valid", 1)
	if out := s.admin(s.admin("", "export"), "apply", "-"); !strings.Contains(out, "nothing to change") || !s.logsIn("NEW", added.Password) {
		t.Errorf("after a file without reference data, applying an export says: %s", out)
	}
	third := 6 - leader - follower
	if _, errs, status := run(t, "", "admin", "apply", s.file[third], "-c", s.file[third]); status != 1 ||
		!strings.Contains(errs, "revoked access (account OUCH2)") {
		t.Errorf("an old file without --yes: status %d: %s", status, errs)
	}
	s.admin("", "apply", s.file[third], "--yes")
	s.differences(third, 0)
}

// A large file is applied in rounds, and the command goes on at the next leader.
func TestApplyAcrossAChangeOfLeader(t *testing.T) {
	t.Parallel()
	s := newServed(t, nil)
	s.startAll()
	leader := s.whole()
	s.until("the rules keep reference data", func() bool {
		status, _ := s.ask(leader, "/v1/export")
		return status == 200
	})
	c := s.cfg[1]
	for i := range 4500 {
		c.Instruments = append(c.Instruments, config.NewInstrument(fmt.Sprint("S", i), "0.01", 1))
	}
	text, err := c.Encode()
	file := filepath.Join(t.TempDir(), "large.toml")
	if err != nil || os.WriteFile(file, text, 0o600) != nil {
		t.Fatal(err)
	}
	ended := make(chan string, 1)
	go func() {
		out, errs, status := run(t, "", "admin", "apply", file, "-c", s.file[1])
		ended <- fmt.Sprintf("%s%sstatus %d", out, errs, status)
	}()
	s.until("the first changes are on record", func() bool {
		return strings.Contains(s.admin("", "actions"), "apply (add instrument S0") || len(ended) > 0
	})
	s.signal(leader, syscall.SIGKILL)
	if said := <-ended; !strings.Contains(said, "4500 changes made") || !strings.HasSuffix(said, "status 0") {
		t.Fatal(said)
	}
	s.leader(leader)
	if out := s.admin("", "apply", file); !strings.Contains(out, "nothing to change") {
		t.Errorf("applied again: %s", out)
	}
}
