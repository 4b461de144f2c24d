package daemon

import (
	"errors"
	"sync"

	"exchange/internal/config"
	"exchange/internal/machine"
	"exchange/internal/server"

	"github.com/rs/zerolog"
)

// NotReloaded says what it means that a reload has failed.
const NotReloaded = "the configuration was not reloaded; the old settings stay in effect"

// ErrNoReloadSocket is the error of Reload for a process that takes only SIGHUP.
var ErrNoReloadSocket = errors.New("the process does not report the result of a reload")

// Reloaded is the result of a reload. After an upgrade, a newer program reads it from an older one,
// so its keys must not change.
type Reloaded struct {
	// Refused says why nothing has changed. It is empty after a success.
	Refused     string   `json:"refused"`
	Changed     []string `json:"changed"`
	NeedRestart []string `json:"need_restart"`
	// CertificatesWait says why valid new certificates are not in use yet.
	CertificatesWait string `json:"certificates_wait"`
}

// reloader reloads a replica's file, for signals and for the socket.
type reloader struct {
	mu      sync.Mutex // keeps an older text of the file from being applied after a newer one
	replica *server.Replica
	file    string
	log     zerolog.Logger
}

// reload applies what has changed in the configuration file, and logs the result.
func (r *reloader) reload() Reloaded {
	r.mu.Lock()
	defer r.mu.Unlock()
	fresh, err := config.Load(r.file)
	if err != nil {
		return r.refuse(err)
	}
	fresh.FitAddresses(machine.AddressLimit())
	changed, restart, err := r.replica.Reload(fresh)
	if err != nil {
		return r.refuse(err)
	}
	for _, w := range fresh.Warnings(r.file) {
		r.log.Warn().Msg(w)
	}
	r.log.Info().Strs("changed", changed).Strs("need_restart", restart).Msg("configuration reloaded")
	setLogLevel(fresh.LogLevel)
	return Reloaded{Changed: changed, NeedRestart: restart, CertificatesWait: r.replica.NotRenewed()}
}

func (r *reloader) refuse(why error) Reloaded {
	r.log.Error().Err(why).Msg(NotReloaded)
	return Reloaded{Refused: why.Error()}
}
