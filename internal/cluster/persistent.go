package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"exchange/consensus/replica"
)

// A demo whose orders wait for a disk, in a directory of the user's choice, lasts: its files stay
// when it stops, and the next demo there continues its market.

func (o *Options) lasts() bool {
	return o.Demo && o.Dir != "" && (o.Durability == replica.DurabilityDisk || o.Durability == replica.DurabilityOneDisk)
}

// hasMarket tells whether the claim is that of a lasting demo whose replicas have run.
func (c *Cluster) hasMarket(made *claim) bool {
	for id := 1; made.Lasts != "" && id <= made.Replicas; id++ {
		if _, err := os.Stat(c.file(id, journalKind)); err == nil {
			return true
		}
	}
	return false
}

// findMarket checks that this cluster can take the place of a lasting demo that has stopped.
func (c *Cluster) findMarket() error {
	o, voters := &c.options, c.claim.Replicas-c.claim.Gateways
	o.Durability, o.Replicas = cmp.Or(o.Durability, c.claim.Lasts), cmp.Or(o.Replicas, voters)
	if !o.Fresh {
		if err := c.checkSameMarket(); err != nil {
			return fmt.Errorf("directory %s has %w; or start an empty market with --fresh; nothing was changed", c.dir, err)
		}
		o.Gateways = cmp.Or(o.Gateways, c.claim.Gateways)
	}
	if !o.Fresh && o.Gateways != c.claim.Gateways {
		return fmt.Errorf("directory %s has the market of a demo with %d gateways; nothing was changed; continue it with `exchange demo --dir %[1]s`, or choose another --dir",
			c.dir, c.claim.Gateways)
	}
	if !o.Fresh && (!o.lasts() || o.Replicas != voters) {
		return fmt.Errorf("directory %s has the market of a demo with %d replicas and durability %s; nothing was changed; continue it with `exchange demo --dir %[1]s`, or choose another --dir",
			c.dir, voters, c.claim.Lasts)
	}
	for id := 1; id <= o.members(); id++ {
		for _, kind := range kinds {
			if _, err := os.Lstat(c.file(id, kind)); err == nil && !c.claim.owns(c.dir, fileName(id, kind)) {
				return fmt.Errorf("directory %s: %s is not as the demo left it; nothing was changed; move the file away", c.dir, fileName(id, kind))
			}
		}
	}
	return nil
}

// checkSameMarket keeps the sample market and that of a file apart: each would remove the other's
// sessions, and add its own firms. Another seed would add keys and leave the old ones valid.
func (c *Cluster) checkSameMarket() error {
	switch o, had := &c.options, c.claim; {
	case o.MarketFile == "" && had.MarketFile != "":
		return fmt.Errorf("the market of a file; continue it with --market %s", had.MarketFile)
	case o.MarketFile != "" && had.MarketFile == "":
		return errors.New("the market of a demo without a file; continue it without --market")
	case o.Seed != "" && o.Seed != had.Passwords[keySeed]:
		return errors.New("a market whose keys do not follow from this seed; continue it without the seed")
	}
	return nil
}

// takeMarket continues the market that was found, or removes it for a fresh one. It is called when
// nothing is wrong with the options.
func (c *Cluster) takeMarket() error {
	if !c.options.Fresh {
		c.options.Notice("the market in " + c.dir + " continues")
		// An older program has claimed fewer kinds. findMarket has seen that their names are free.
		for id := 1; id <= c.options.members(); id++ {
			for _, kind := range kinds {
				if _, claimed := c.claim.Files[fileName(id, kind)]; !claimed {
					c.claim.Files[fileName(id, kind)] = ""
				}
			}
		}
		return nil
	}
	c.claim.remove(c.dir, false)
	fresh, err := newClaim(c.dir, c.options.members(), c.claim.Directories)
	if err == nil {
		c.claim = fresh
	}
	return err
}

// keepPasswords gives the accounts the passwords that they had, and notes new ones.
func (c *Cluster) keepPasswords() {
	had, has := c.claim.Passwords, map[string]string{}
	if c.options.Fixed != nil {
		for _, name := range c.options.Fixed() {
			delete(had, name)
		}
	}
	for i := range c.base.FIXSessions {
		s := &c.base.FIXSessions[i]
		if s.Password = cmp.Or(had[s.Sender], s.Password); s.Password != "" {
			s.PasswordHash = sampleHash(s.Sender, s.Password)
		}
		has[s.Sender] = s.Password
	}
	for i := range c.base.OUCHAccounts {
		a := &c.base.OUCHAccounts[i]
		a.Password = cmp.Or(had[a.Username], a.Password)
		has[a.Username] = a.Password
	}
	has[demoOperator] = cmp.Or(had[demoOperator], password())
	c.claim.Passwords = has
}

// removeOwn removes a file if it is still the one that the cluster made.
func (c *Cluster) removeOwn(name string) {
	if c.claim.owns(c.dir, name) {
		_ = os.Remove(filepath.Join(c.dir, name))
	}
}

// Lasts tells whether the market stays when the cluster stops.
func (c *Cluster) Lasts() bool { return c.options.lasts() }
