package server

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"exchange/internal/config"
	"exchange/internal/logon"
)

// Reload takes over what can change while the replica runs: passwords, certificates and their keys,
// and what else decides who may log on. Everything else is compared only, and needs a restart.

// reloads is the configuration in force, after earlier reloads.
type reloads struct {
	mu  sync.Mutex
	now *config.Config // nil: that of the start
}

// Reload takes over a configuration that was checked. It lists the settings that have changed, and
// those that will with a restart only. After an error all are as they were.
func (r *Replica) Reload(fresh *config.Config) (changed, restart []string, err error) {
	r.reloads.mu.Lock()
	defer r.reloads.mu.Unlock()
	old := r.reloads.now
	if old == nil {
		old = r.cfg
	}
	// All that may fail comes first.
	wanted, replication := fresh.Gateway, fresh.Replication
	pairs := []struct {
		setting          string
		certificate, key string
		used             bool
		shown            *logon.Certificate
	}{
		{"gateway.tls_certificate", wanted.TLSCertificate, wanted.TLSKey, old.Gateway.TLSCertificate != "",
			r.cfg.Gateway.Shown},
		{"replication.tls_certificate", replication.TLSCertificate, replication.TLSKey,
			old.Replication.TLSCertificate != "", r.cfg.Replication.Shown},
	}
	var take []func()
	for _, p := range pairs {
		if !p.used || p.certificate == "" {
			continue
		}
		pair, err := config.LoadCertificate(p.certificate, p.key)
		if err != nil {
			return nil, nil, fmt.Errorf("%s: %w", p.setting, err)
		}
		take = append(take, func() {
			if p.shown.Replace(pair) {
				changed = append(changed, p.setting)
			}
		})
	}
	next := *old
	next.LogLevel, next.Operators = fresh.LogLevel, fresh.Operators // the log is the caller's
	next.FIXSessions = admitted(r.cfg.FIXSessions, fresh.FIXSessions, logon.FIXSession.Name,
		func(s *config.FIXSession, of config.FIXSession) {
			s.Username, s.PasswordHash, s.Networks, s.Certificate = of.Username, of.PasswordHash, of.Networks,
				of.Certificate
		})
	next.OUCHAccounts = admitted(r.cfg.OUCHAccounts, fresh.OUCHAccounts, func(a config.OUCHAccount) string { return a.Username },
		func(a *config.OUCHAccount, of config.OUCHAccount) {
			a.Password, a.PasswordHash, a.Certificate = of.Password, of.PasswordHash, of.Certificate
		})
	if !r.do(func() { r.readmit(&next) }) {
		return nil, nil, errors.New("the replica is starting or stopping; send the signal again when it runs")
	}
	if r.managed() { // a restart would change no more than this does
		next.Instruments, next.Participants, next.ParticipantGroups = fresh.Instruments, fresh.Participants, fresh.ParticipantGroups
		next.FIXSessions, next.OUCHAccounts = fresh.FIXSessions, fresh.OUCHAccounts
		next.Calendars, next.ParticipantLimits = fresh.Calendars, fresh.ParticipantLimits
	}
	r.reloadMembers(fresh)
	if s := r.members.status.Load(); fresh.Join != "" || s != nil && s.Version > 0 {
		next.Members, next.Join = fresh.Members, fresh.Join // the list in force stays, also over a restart
	}
	r.file.reloaded(fresh)
	r.peers.Reloaded(next.SharedSettings())
	for _, f := range take {
		f()
	}
	for _, moved := range []struct{ now, fresh *string }{
		{&next.Gateway.TLSCertificate, &wanted.TLSCertificate}, {&next.Gateway.TLSKey, &wanted.TLSKey},
		{&next.Replication.TLSCertificate, &replication.TLSCertificate},
		{&next.Replication.TLSKey, &replication.TLSKey},
	} {
		if *moved.now != "" && *moved.fresh != "" {
			*moved.now = *moved.fresh
		}
	}
	changed = append(changed, config.Differing(old, &next)...)
	r.reloads.now = &next
	slices.Sort(changed)
	return slices.Compact(changed), config.Differing(&next, fresh), nil
}

// admitted returns the sessions or accounts of the start that a fresh file still has, with that
// file's credentials. Older rules let these log on.
func admitted[S any](started, fresh []S, name func(S) string, take func(s *S, of S)) (all []S) {
	byName := map[string]S{}
	for _, f := range fresh {
		byName[name(f)] = f
	}
	for _, s := range started {
		if f, stays := byName[name(s)]; stays {
			take(&s, f)
			all = append(all, s)
		}
	}
	return all
}
