package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"exchange/consensus/replica"
	"exchange/internal/cli/outfile"
	"exchange/internal/config"
	"exchange/internal/localcluster"
	"exchange/internal/machine"
	"exchange/internal/ringlink"
)

// tablesAtMost bounds the tables of each replica. The default limits are for machines of their own:
// the system frees the memory of a killed process before it ends its connections, so clients would
// notice a death 0.2 s later.
const tablesAtMost = 512 << 20

// prepare writes the files of all replicas into a directory of the cluster's own.
func (c *Cluster) prepare() error {
	if c.options.Binary == "" {
		self, err := os.Executable()
		if err != nil {
			return err
		}
		c.options.Binary = self
	}
	if err := c.takeDir(); err != nil {
		return err
	}
	c.base = config.Default()
	c.base.Cluster, c.base.Dir = "demo", c.dir
	if memory := machine.Memory("/"); memory > 0 {
		c.base.FitMemory(min(memory/3, tablesAtMost))
	}
	c.base.Provider, c.base.Durability = c.options.Provider, c.options.Durability
	c.base.Gateway.Serve = c.options.Serve
	if ringlink.Check() == nil && c.options.Older == "" {
		c.base.Gateway.Rings = c.dir
	}
	usualHeartbeat := c.base.Timing.HeartbeatInterval.D()
	if c.options.Heartbeat > 0 {
		c.base.Timing.HeartbeatInterval = config.Duration(c.options.Heartbeat)
		c.base.Replication.Unreachable = max(c.base.Replication.Unreachable, config.Duration(heartbeatsUnreachable*c.options.Heartbeat))
	}
	c.options.Market(&c.base)
	if c.options.Heartbeat > usualHeartbeat && c.base.Gateway.ServesAll() {
		// Whoever raises the heartbeat has a slow host, whose stalls must not replace the leader.
		c.base.Timing.SuspectAfter = cmp.Or(c.base.Timing.SuspectAfter, c.options.Heartbeat.String())
	}
	if err := checkListen(c.options.Listen); err != nil {
		return err
	}
	if err := c.choosePorts(); err != nil {
		return err
	}
	if err := cmp.Or(c.certify(), c.base.Check()); err != nil {
		return err
	}
	if c.hasMarket(c.claim) {
		if err := c.takeMarket(); err != nil {
			return err
		}
	}
	if err := c.certify(); err != nil { // a fresh market has removed the certificate
		return err
	}
	seed := c.claim.Passwords[keySeed]
	if c.options.lasts() {
		c.claim.Lasts, c.claim.Gateways = c.options.Durability, c.options.Gateways
		// The demo writes all replicas' files, so a flow or a firm that returns to the market file
		// may have its account back.
		c.claim.MarketFile, c.base.RolledOut = c.options.MarketFile, c.options.MarketFile != ""
		c.keepPasswords()
	}
	if c.makeKeys(seed); c.options.Demo {
		c.addOperator()
	}
	c.roster.Store(newRoster(0, c.base.Members))
	texts := map[string][]byte{}
	for _, m := range c.base.Members {
		replica := c.base
		replica.ID = m.ID
		text, err := replica.Encode()
		if err == nil && c.options.Older != "" {
			text, err = forProgram(c.options.Older, text)
		}
		if err != nil {
			return err
		}
		c.removeOwn(fileName(m.ID, "toml")) // that of a demo which continues
		c.claim.Files[fileName(m.ID, "toml")] = sumOf(text)
		texts[c.file(m.ID, "toml")] = text
	}
	for _, m := range c.places {
		if !c.claim.owns(c.dir, fileName(m.ID, "log")) {
			texts[c.file(m.ID, "log")] = []byte(c.claim.firstLine(m.ID))
		}
	}
	if err := c.claim.write(c.lock); err != nil {
		return fmt.Errorf("directory %s: %w", c.dir, outfile.Reason(err))
	}
	for path, text := range texts {
		if err := localcluster.WriteNew(path, text); err != nil {
			if !errors.Is(err, fs.ErrExist) {
				os.Remove(path) // a part of it is not known as ours
			}
			return fmt.Errorf("directory %s: %w", c.dir, outfile.Reason(err))
		}
	}
	if c.options.ClocksAhead != 0 {
		return c.SetClocks(c.options.ClocksAhead)
	}
	return nil
}

// takeDir makes the directory this cluster's own, and clears away what a crash of everything left
// in it, unless that is a lasting demo's market.
func (c *Cluster) takeDir() (err error) {
	var made []string
	if c.options.Dir == "" {
		if _, err := Clean(""); err != nil { // what a crash of everything left
			return err
		}
		if c.dir, err = os.MkdirTemp("", pattern()); err != nil {
			return fmt.Errorf("temporary directory: %w; choose one with --dir", err)
		}
		made = []string{c.dir}
	} else {
		if c.dir, err = filepath.Abs(c.options.Dir); err != nil {
			return err
		}
		if made, err = makeDirectory(c.dir); err != nil {
			return err
		}
	}
	if c.lock, err = lock(c.dir); err != nil {
		(&claim{Directories: made}).removeDirectories()
		return err
	}
	before, err := readClaim(c.lock)
	if err != nil {
		c.lock.Close()
		c.lock = nil // somebody else's file
		return err
	}
	if before != nil {
		if err := before.waitForReplicas(c.dir, stopPatience); err != nil {
			c.lock.Close()
			c.lock = nil // there is still something to clean
			return err
		}
		if c.hasMarket(before) {
			c.claim = before
			return c.findMarket()
		}
		before.remove(c.dir, false)
		made = append(before.Directories, made...)
	}
	c.options.Durability, c.options.Replicas = cmp.Or(c.options.Durability, replica.DurabilityMemory), cmp.Or(c.options.Replicas, 3)
	if c.claim, err = newClaim(c.dir, c.options.members()+c.options.Spare, made); err != nil {
		c.claim = &claim{Directories: made}
		return err
	}
	return c.claim.write(c.lock)
}
