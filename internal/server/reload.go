package server

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"exchange/internal/config"
	"exchange/internal/logon"
)

// A reload applies the settings that can change while the replica runs: the log level, passwords,
// certificates and their keys, other settings that decide who may log on, the reference data, and
// new addresses of members that are down. Changes of all other settings are only reported, and need
// a restart.

// reloads has the configuration that is in effect after the reloads so far.
type reloads struct {
	mu  sync.Mutex
	now *config.Config // nil until the first reload
}

// Reload applies a new configuration, which the caller must have checked. It returns the settings
// that it has changed, and the settings that will change only with a restart. If it returns an
// error, no setting has changed.
func (r *Replica) Reload(fresh *config.Config) (changed, restart []string, err error) {
	// Refuse another cluster's file, because its sessions and operators would replace ours.
	if fresh.Cluster != r.cfg.Cluster {
		return nil, nil, fmt.Errorf("the file is for cluster %q, but this replica belongs to cluster %q; "+
			"put the right file back, and reload again", fresh.Cluster, r.cfg.Cluster)
	}
	r.reloads.mu.Lock()
	defer r.reloads.mu.Unlock()
	old := r.reloads.now
	if old == nil {
		old = r.cfg
	}
	// Load the certificates before anything is changed, because loading may fail.
	certificates, err := r.renewal.load(fresh)
	if err != nil {
		return nil, nil, err
	}
	next := *old
	next.LogLevel, next.Operators = fresh.LogLevel, fresh.Operators // the caller applies the log level
	next.FIXSessions = admitted(r.cfg.FIXSessions, fresh.FIXSessions, logon.FIXSession.Name,
		func(s *config.FIXSession, of config.FIXSession) {
			s.Username, s.PasswordHash, s.Networks, s.Certificate = of.Username, of.PasswordHash, of.Networks,
				of.Certificate
		})
	next.OUCHAccounts = admitted(r.cfg.OUCHAccounts, fresh.OUCHAccounts,
		func(a config.OUCHAccount) string { return a.Username },
		func(a *config.OUCHAccount, of config.OUCHAccount) {
			a.Password, a.PasswordHash, a.Certificate = of.Password, of.PasswordHash, of.Certificate
		})
	if !r.do(func() { r.readmit(&next) }) {
		return r.reloadOnlyCertificates(old, fresh, certificates)
	}
	if r.managed() { // the reference data is in the state, so its changes need no restart
		next.Instruments = fresh.Instruments
		next.Participants = fresh.Participants
		next.ParticipantGroups = fresh.ParticipantGroups
		next.FIXSessions, next.OUCHAccounts = fresh.FIXSessions, fresh.OUCHAccounts
		next.Calendars, next.ParticipantLimits = fresh.Calendars, fresh.ParticipantLimits
	}
	r.reloadMembers(fresh)
	if s := r.members.status.Load(); fresh.Join != "" || s != nil && s.Version > 0 {
		// The list of members comes from the cluster, and a restart would not take it from the file
		// either. So do not report these settings as needing a restart.
		next.Members, next.Join = fresh.Members, fresh.Join
	}
	r.file.Reloaded(fresh)
	r.peers.Reloaded(next.SharedSettings())
	changed = r.renewal.take(certificates)
	followCertificatePaths(&next, fresh)
	changed = append(changed, slices.DeleteFunc(config.Differing(old, &next), r.file.HadNoEffect)...)
	r.reloads.now = &next
	slices.Sort(changed)
	restart = config.Differing(&next, fresh)
	if r.cfg.FoundsOnly { // A restart would not change the schedule either.
		restart = slices.DeleteFunc(restart, func(setting string) bool { return strings.HasPrefix(setting, "day.") })
	}
	return slices.Compact(changed), restart, nil
}

// NotRenewed says why the certificates of the last reload are not in use. It is "" if they are.
func (r *Replica) NotRenewed() string { return r.renewal.whyNot() }

// reloadOnlyCertificates is Reload for a replica whose loop does not run. A replica that has
// started with expired or wrong certificates cannot join its cluster until it has new ones. The
// caller holds reloads.mu.
func (r *Replica) reloadOnlyCertificates(old, fresh *config.Config,
	renewed renewedFiles) (changed, restart []string, err error) {
	// Without renewed files, this call only drops the files that an earlier reload left waiting.
	changed = r.renewal.take(renewed)
	if renewed.clients == nil && renewed.members == nil {
		return nil, nil, errors.New("the replica is starting or stopping; send the signal again when it runs")
	}
	next := *old
	next.LogLevel = fresh.LogLevel // the caller applies the log level
	followCertificatePaths(&next, fresh)
	r.reloads.now = &next
	return changed, config.Differing(&next, fresh), nil
}

// admitted returns the sessions or accounts that were in the configuration file when the replica
// started, and are still in the reloaded file. The result has the credentials from the reloaded
// file. Before cluster version book.ReferenceBehaviour, only these sessions and accounts may log on
// after a reload.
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
