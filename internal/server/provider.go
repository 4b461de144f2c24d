package server

import (
	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/rdmaio"
	"exchange/rdmaio/shm"
)

// OpenProvider opens the transport to the members in cfg for a process that is not a replica, such
// as a benchmark. watch may be nil.
func OpenProvider(cfg *config.Config, incarnation uint64, watch shm.Watch) (rdmaio.Provider, error) {
	on, err := cfg.Host()
	if err != nil {
		return nil, err
	}
	return replica.OpenProvider(&on, incarnation, watch)
}
