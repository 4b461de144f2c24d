package daemon

import (
	"os"
	"syscall"
	"time"

	"exchange/internal/config"
	"exchange/internal/machine"
	"exchange/internal/server"

	"github.com/rs/zerolog"
)

// resignPatience is how long a leader that was asked to stop may take to hand over.
const resignPatience = 2 * time.Second

// followSignals has a replica do what signals ask for: SIGTERM hands over and stops, SIGINT and any
// second one stop at once, SIGHUP reads the configuration again.
func followSignals(signals <-chan os.Signal, replica *server.Replica, file string, log zerolog.Logger) {
	stops := false
	for s := range signals {
		if s == syscall.SIGHUP {
			reload(replica, file, log)
			continue
		}
		log.Info().Str("signal", s.String()).Msg("replica stops")
		if s == syscall.SIGINT || stops {
			replica.Stop()
			continue
		}
		stops = true
		go func() {
			if err := replica.Resign(resignPatience); err != nil {
				log.Warn().Err(err).Msg("the leader stops without a successor; the others elect one if they can")
			}
			replica.Stop()
		}()
	}
}

// reload takes over what has changed in the configuration file. With a wrong one the old settings
// stay in force.
func reload(replica *server.Replica, file string, log zerolog.Logger) {
	const kept = "the configuration was not reloaded; the old settings stay in effect"
	fresh, err := config.Load(file)
	if err != nil {
		log.Error().Err(err).Msg(kept)
		return
	}
	fresh.FitAddresses(machine.AddressLimit())
	changed, restart, err := replica.Reload(fresh)
	if err != nil {
		log.Error().Err(err).Msg(kept)
		return
	}
	for _, w := range fresh.Warnings(file) {
		log.Warn().Msg(w)
	}
	log.Info().Strs("changed", changed).Strs("need_restart", restart).Msg("configuration reloaded")
	setLogLevel(fresh.LogLevel)
}
