package redis

import (
	"fmt"
	"time"

	"exchange/internal/replicate/behind"
)

// Behind returns the server, to be watched.
func (a *Application) Behind() *behind.Server { return a.server.Server }

// Probe returns nil if redis-server executes commands. A script that does not end counts as a hung
// server.
func (a *Application) Probe() (err error) {
	if a.probes == nil {
		a.probes, err = a.server.connect()
		if err != nil {
			return err
		}
	}
	if err = a.probes.checkApplied(); err != nil {
		a.probes.Close()
		a.probes = nil
	}
	return err
}

// checkApplied discards redis-server if it has refused a command of the replication stream. It goes
// on after such a command, and its offset does not show the loss.
func (c *connection) checkApplied() error {
	answer, err := c.askOnce(time.Now().Add(askTimeout), "INFO", "stats")
	if err != nil {
		return err
	}
	info, _ := answer.(string)
	if failed := infoField(info, "unexpected_error_replies"); failed != "0" {
		err = fmt.Errorf("%v has refused %s of the leader's writes, as its log shows: "+
			"it may be older than the leader's server, or have other settings", c.server.version.Load(), failed)
		c.server.Discard(c.life, err)
	}
	return err
}
