//go:build long

package main

import (
	"net/http"
	"syscall"
	"testing"

	"exchange/internal/config"
	"exchange/internal/logon"
)

// An operator who was added by a command logs in at every replica, also at one that waits alone
// with its journal. One who was removed does not, whatever the file says. A new name in a file is a
// way in.
func TestOperatorsOfTheState(t *testing.T) {
	operator := func(name string) config.Operator {
		return config.Operator{Name: name, PasswordHash: logon.HashPassword("secret", logon.PassingHashCost)}
	}
	s := newServed(t, func(c *config.Config) {
		c.Durability, c.Operators, c.OUCHAccounts = "disk", []config.Operator{operator("ann")}, nil
		for i := range c.Members {
			c.Members[i].Admin, c.Members[i].OUCH = c.Members[i].OUCH, "" // this port is free
		}
	})
	awaitLogin := func(id int, name string, admitted bool) {
		t.Helper()
		s.until("the login of "+name+" is decided anew", func() bool {
			q, _ := http.NewRequest(http.MethodGet, "http://"+s.cfg[id].Members[id-1].Admin+"/v1/status", nil)
			q.SetBasicAuth(name, "secret")
			a, err := http.DefaultClient.Do(q)
			if err != nil {
				return false
			}
			defer a.Body.Close()
			return (a.StatusCode != http.StatusUnauthorized) == admitted
		})
	}
	s.start(1)
	awaitLogin(1, "ann", true) // it has no state yet
	s.start(2)
	s.start(3)
	s.whole()
	s.until("an operator is added", func() bool {
		_, _, status := run(t, "", "admin", "operator", "add", "bob", "--password-hash", operator("bob").PasswordHash, "-c", s.file[1])
		return status == 0
	})
	expectOutput(t, 0, []string{"admin", "operator", "remove", "ann", "--yes", "-c", s.file[1]})
	for id := 1; id <= 3; id++ {
		awaitLogin(id, "bob", true)
		awaitLogin(id, "ann", false)
	}

	cfg := s.cfg[1]
	cfg.Operators = append(cfg.Operators, operator("rescue"))
	s.write(1, cfg)
	s.signal(1, syscall.SIGHUP)
	for id := 1; id <= 3; id++ {
		awaitLogin(id, "rescue", true)
	}
	awaitLogin(1, "ann", false)

	(&durable{served: s}).stopAll()
	cfg.Operators = append(cfg.Operators, operator("alone"))
	s.write(1, cfg)
	s.start(1)
	awaitLogin(1, "bob", true)
	awaitLogin(1, "ann", false)
	awaitLogin(1, "alone", true)
}
