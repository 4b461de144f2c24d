package daemon

import (
	"os"
	"syscall"
	"time"

	"exchange/internal/server"

	"github.com/rs/zerolog"
)

// resignPatience is how long a leader that was asked to stop may take to hand over.
const resignPatience = 2 * time.Second

// followSignals has a replica do what signals ask for: SIGTERM hands over and stops, SIGINT and any
// second one stop at once, SIGHUP reads the configuration again.
func followSignals(signals <-chan os.Signal, replica *server.Replica, reload func() Reloaded, log zerolog.Logger) {
	stops := false
	for s := range signals {
		if s == syscall.SIGHUP {
			reload()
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
