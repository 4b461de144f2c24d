package server

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"exchange/consensus"
	"exchange/internal/config"
	"exchange/internal/failure"
	"exchange/internal/handshake"
	"exchange/internal/httppool"
	"exchange/internal/logon"
	"exchange/internal/names"
	"exchange/internal/replicaapi"

	"github.com/rs/zerolog"
)

// A reload renews certificates and their authorities. Open connections outlive a wrong certificate,
// so it would show only at the next failure of the network. Therefore:
//
//  1. The reload fails if changed files do not pass the checks that the other side would make.
//  2. The files for clients take effect at once.
//  3. The files for replicas become the next ones (logon.Certificate.Next). The replica tries them
//     in a handshake with each other member: with that member's next files, and with those in use.
//  4. The next files take effect when no member refuses them. Until then, step 3 is repeated.
//
// So with a new authority, all replicas keep their old files until the last one has been reloaded.
//
// A member that answers late may still refuse. The reload itself waits only for handshake.Short.
// If the replica needs that member for a majority, the next trial gives it handshake.Limit, and
// only then does it count as down. Otherwise the replica must not wait, because the members that
// have accepted its next files may take their own into use at once.

// renewalEvery is how often a replica tries files again that another member has refused.
const renewalEvery = time.Second

// renewal takes the certificates of the last reload into use.
type renewal struct {
	cfg *config.Config
	log zerolog.Logger
	// refusing has the members that have refused the next files. A member stays in the set while it
	// does not answer, so that a failure of the network ends no wait. reloads.mu guards the set.
	refusing consensus.Seats
	// late has the members whose handshakes the reload did not wait for. reloads.mu guards the set.
	late consensus.Seats
	// why is replicaapi.CertificateStatus.NotRenewed.
	why atomic.Pointer[string]
}

// renewedFiles has the files that differ from those in use. The others are nil.
type renewedFiles struct{ clients, members *logon.TLSFiles }

// load reads and checks the files that a reloaded configuration names.
func (r *renewal) load(fresh *config.Config) (renewedFiles, error) {
	clients, clientsErr := loadRenewed(r.cfg.ClientsTLS(), fresh.ClientsTLS())
	members, membersErr := loadRenewed(r.cfg.MembersTLS(), fresh.MembersTLS())
	err := errors.Join(clientsErr, membersErr)
	if err != nil {
		r.why.Store(new(err.Error()))
	}
	return renewedFiles{clients, members}, err
}

// loadRenewed returns nil if the files are those in use. These are not checked, so that an expired
// certificate does not keep a reload from changing a password.
func loadRenewed(running, fresh config.TLSUse) (*logon.TLSFiles, error) {
	if !running.Configured || !fresh.Configured {
		return nil, nil // turning TLS on or off needs a restart
	}
	files, err := fresh.Load()
	if err != nil {
		return nil, err
	}
	old := running.Shown.InUse.Load()
	if len(old.Authority) == 0 || len(files.Authority) == 0 {
		files.Authority = old.Authority // so does turning clients' certificates on or off
	}
	if files.SameChain(old) && files.SameAuthority(old) {
		return nil, nil
	}
	return files, fresh.Check(files)
}

// take returns the settings whose files it has taken into use. The caller holds reloads.mu.
func (r *renewal) take(renewed renewedFiles) (changed []string) {
	r.refusing, r.late = 0, 0
	r.why.Store(nil)
	if renewed.clients != nil {
		changed = useFiles(r.cfg.ClientsTLS(), renewed.clients)
	}
	if use := r.cfg.MembersTLS(); use.Configured {
		use.Shown.Next.Store(renewed.members)
		changed = append(changed, r.conclude(r.try(renewed.members, 0), true)...)
	}
	if why := r.why.Load(); why != nil {
		r.log.Warn().Msgf("the old certificates stay in use for now: %s; %s", *why, replicaapi.CertificateAdvice)
	}
	return changed
}

// useFiles takes files into use, and returns the settings that this has changed.
func useFiles(use config.TLSUse, files *logon.TLSFiles) (changed []string) {
	old := use.Shown.InUse.Swap(files)
	use.Shown.Next.Store(nil)
	httppool.Renew()
	if !files.SameChain(old) {
		changed = append(changed, use.Certificate)
	}
	if !files.SameAuthority(old) {
		changed = append(changed, use.Authority)
	}
	return changed
}

// trial is the result of trying the next files for replicas with all other members.
type trial struct {
	files *logon.TLSFiles
	// by has the members by the outcomes of their handshakes.
	by [handshakeOutcomes]consensus.Seats
}

// try tries files with all other members. The members in the set awaited get handshake.Limit for
// each handshake.
func (r *renewal) try(next *logon.TLSFiles, awaited consensus.Seats) trial {
	t := trial{files: next}
	if next == nil {
		return t
	}
	members, inUse := r.cfg.Current(), r.cfg.MembersTLS().Shown.InUse.Load()
	outcomes := make([]handshakeOutcome, len(members))
	var trying sync.WaitGroup
	for i, m := range members {
		timeout := handshake.Short
		if awaited.Has(m.ID) {
			timeout = handshake.Limit
		}
		if m.ID != r.cfg.ID {
			trying.Go(func() { outcomes[i] = r.tryWith(m, next, inUse, timeout) })
		}
	}
	trying.Wait()
	for i, m := range members {
		t.by[outcomes[i]] = t.by[outcomes[i]].With(m.ID)
	}
	return t
}

// conclude takes the files of a trial into use, unless a member refuses them, or a reload's first
// trial lacks a majority because members are late. It returns the settings that it has changed. The
// caller holds reloads.mu.
func (r *renewal) conclude(t trial, first bool) []string {
	use := r.cfg.MembersTLS()
	if t.files == nil || t.files != use.Shown.Next.Load() {
		return nil // nothing waits, or another reload has come during the trial
	}
	silent := t.by[handshakeUnanswered] | t.by[handshakeLate]
	r.refusing = t.by[handshakeRefused] | silent&r.refusing
	r.late = 0
	voters := r.cfg.Seats()
	accepting := voters & t.by[handshakeAccepted].With(r.cfg.ID)
	if first && r.refusing == 0 && accepting.Count() < voters.Majority() {
		r.late = t.by[handshakeLate]
	}
	switch {
	case r.refusing != 0:
		r.why.Store(new(fmt.Sprintf("with the new certificate and authority, TLS with replica %v fails", r.refusing)))
		return nil
	case r.late != 0:
		r.why.Store(new(fmt.Sprintf("replica %v has not answered yet, and gets %v more", r.late, handshake.Limit)))
		return nil
	}
	r.why.Store(nil)
	return useFiles(use, t.files)
}

type handshakeOutcome int

const (
	handshakeUnanswered handshakeOutcome = iota
	handshakeLate                        // the member's host has accepted the connection
	handshakeAccepted
	handshakeRefused
	handshakeOutcomes // the number of outcomes
)

// tryWith finds out whether the next files would cut this replica off from a member.
func (r *renewal) tryWith(m config.Member, next, inUse *logon.TLSFiles, timeout time.Duration) handshakeOutcome {
	outcome := r.handshake(m, next, logon.RenewalName, timeout)
	if outcome == handshakeRefused && r.handshake(m, next, "", timeout) == handshakeAccepted {
		return handshakeAccepted
	}
	if outcome == handshakeRefused && r.handshake(m, inUse, "", timeout) == handshakeRefused {
		return handshakeAccepted // nothing can be lost, for example because the old files have expired
	}
	return outcome
}

// handshake connects to a member with the given files, and sends nothing.
func (r *renewal) handshake(m config.Member, files *logon.TLSFiles, serverName string,
	timeout time.Duration) handshakeOutcome {
	address := m.Admin
	if address == "" && r.cfg.Provider == "tcp" {
		address = m.Replication
	}
	plain, err := names.Dial(context.Background(), &net.Dialer{Timeout: handshake.Short}, address)
	if err != nil {
		return handshakeUnanswered
	}
	defer plain.Close()
	_ = plain.SetDeadline(time.Now().Add(timeout)) // if this fails, the handshake fails too
	secure := r.cfg.InnerTLSWith(func() *logon.TLSFiles { return files })
	secure.ServerName = serverName
	conn := tls.Client(plain, secure)
	err = conn.Handshake()
	if err == nil {
		// In TLS 1.3, a client learns only by reading that its certificate was refused.
		_ = conn.CloseWrite()
		_, err = conn.Read(make([]byte, 1))
	}
	switch {
	case failure.InTLS(err):
		return handshakeRefused
	case conn.ConnectionState().HandshakeComplete && (err == nil || errors.Is(err, io.EOF)):
		return handshakeAccepted
	case errors.Is(err, os.ErrDeadlineExceeded):
		return handshakeLate
	}
	return handshakeUnanswered
}

// watch repeats the trial of the next files until the replica ends. The lock reloading is
// reloads.mu. It is not held during a trial, so that a slow member delays no reload.
func (r *renewal) watch(ended <-chan struct{}, reloading sync.Locker) {
	for r.cfg.MembersTLS().Configured {
		select {
		case <-ended:
			return
		case <-time.After(renewalEvery):
		}
		reloading.Lock()
		next, awaited := r.cfg.MembersTLS().Shown.Next.Load(), r.refusing|r.late
		reloading.Unlock()
		t := r.try(next, awaited)
		reloading.Lock()
		changed := r.conclude(t, false)
		reloading.Unlock()
		if len(changed) > 0 {
			r.log.Info().Strs("changed", changed).Msg("the new certificates are in use")
		}
	}
}

// followCertificatePaths copies the paths of the reloaded files into the configuration in effect.
func followCertificatePaths(now, fresh *config.Config) {
	paths := func(c *config.Config) []*string {
		return []*string{&c.Gateway.TLSCertificate, &c.Gateway.TLSKey, &c.Gateway.TLSClientAuthority,
			&c.Replication.TLSCertificate, &c.Replication.TLSKey, &c.Replication.TLSAuthority}
	}
	wanted := paths(fresh)
	for i, path := range paths(now) {
		if *path != "" && *wanted[i] != "" {
			*path = *wanted[i]
		}
	}
}

func (r *renewal) status() (s replicaapi.CertificateStatus) {
	if expiries := r.cfg.ExpiriesInUse(); len(expiries) > 0 {
		s.Expiries = expiries
	}
	s.NotRenewed = r.whyNot()
	return s
}

// whyNot says why the certificates of the last reload are not in use. It is "" if they are.
func (r *renewal) whyNot() string {
	if why := r.why.Load(); why != nil {
		return *why
	}
	return ""
}
