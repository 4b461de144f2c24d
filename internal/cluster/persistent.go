package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"exchange/consensus/replica"
	"exchange/internal/cli/shell"
	"exchange/internal/replicafile"
)

// A demo whose orders wait for a disk, in a directory of the user's choice, lasts: its files stay
// when it stops, and the next demo there continues its market.

func (o *Options) lasts() bool {
	return o.Demo && o.Dir != "" && (o.Durability == replica.DurabilityDisk || o.Durability == replica.DurabilityOneDisk)
}

// defaultDurability is that of a new market that is given none.
func (o *Options) defaultDurability() string {
	if o.Keeps && o.Dir != "" {
		return replica.DurabilityDisk
	}
	return replica.DurabilityMemory
}

// hasMarket reports whether the claim is that of a lasting demo that has been open. A first start
// that fails leaves nothing. The claim of an older program does not say, so its journals count.
func (c *Cluster) hasMarket(made *claim) bool {
	if made.Opened || made.Unfinished {
		return made.Opened && made.Lasts != ""
	}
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
		return fmt.Errorf("directory %s has the market of a demo with %d gateways; nothing was changed; continue it with `exchange demo --dir %s`, or choose another --dir",
			c.dir, c.claim.Gateways, shell.Word(c.dir))
	}
	if !o.Fresh && (!o.lasts() || o.Replicas != voters) {
		return fmt.Errorf("directory %s has the market of a demo with %d replicas and durability %s; nothing was changed; continue it with `exchange demo --dir %s`, or choose another --dir",
			c.dir, voters, c.claim.Lasts, shell.Word(c.dir))
	}
	for _, name := range c.neededNames() {
		if _, err := os.Lstat(filepath.Join(c.dir, name)); err == nil && !c.claim.owns(c.dir, name) {
			return fmt.Errorf("directory %s: %s is not as the demo left it; nothing was changed; move the file away",
				c.dir, name)
		}
	}
	return nil
}

// neededNames lists the files of the replicas, and those of the demo itself.
func (c *Cluster) neededNames() []string {
	names := slices.Clone(demoNames)
	for id := 1; id <= c.options.members(); id++ {
		for _, kind := range replicafile.Kinds(replicafile.Claimed) {
			names = append(names, fileName(id, kind))
		}
	}
	return names
}

// checkSameMarket keeps the sample market and that of a file apart: each would remove the other's
// sessions, and add its own firms. Another seed would add keys and leave the old ones valid.
func (c *Cluster) checkSameMarket() error {
	switch o, had := &c.options, c.claim; {
	case o.MarketFile == "" && had.MarketFile != "":
		return fmt.Errorf("the market of a file; continue it with --market %s", shell.Word(had.MarketFile))
	case o.MarketFile != "" && had.MarketFile == "":
		return errors.New("the market of a demo without a file; continue it without --market")
	case o.Seed != "" && o.Seed != had.Passwords[keySeed]:
		return errors.New("a market whose keys do not follow from this seed; continue it with the seed that it " +
			"had or without the seed")
	}
	return nil
}

// takeMarket continues the market that was found, or removes it for a fresh one. It is called when
// nothing is wrong with the options.
func (c *Cluster) takeMarket(record []byte) error {
	if c.options.Fresh {
		c.claim.remove(c.dir, false)
		fresh, err := newClaim(c.dir, c.options.members(), c.claim.Directories)
		if err == nil {
			fresh.ResetAt = resetTime(c.claim.ResetAt)
			c.claim = fresh
		}
		return err
	}
	// An older program has claimed fewer names. findMarket has seen that the others are free.
	for _, name := range c.neededNames() {
		if _, claimed := c.claim.Files[name]; !claimed {
			c.claim.Files[name] = ""
		}
	}
	// The record of an older program's market was made from files that are about to be replaced.
	err := c.claim.write(c.lock)
	if err == nil {
		err = c.SaveRecord(record)
	}
	if err != nil {
		return err
	}
	c.claim.Opened, c.continues = true, !c.claim.Unfinished
	if c.continues {
		c.options.Notice("the market in " + c.dir + " continues")
		return c.claim.write(c.lock)
	}
	c.options.Notice("the last demo in " + c.dir + " ended during a reset; the market begins anew")
	return c.emptyMarket()
}

// keepPasswords gives the operator the password that it had, and so the sessions and accounts of
// the sample market. The demo's record has the passwords of a market file.
func (c *Cluster) keepPasswords() {
	had, has := c.claim.Passwords, map[string]string{}
	has[demoOperator] = cmp.Or(had[demoOperator], password())
	c.claim.Passwords = has
	if c.options.MarketFile != "" {
		return
	}
	for i := range c.base.FIXSessions {
		s := &c.base.FIXSessions[i]
		s.Password = cmp.Or(had[s.Sender], s.Password)
		s.PasswordHash = RepeatableHash(s.Sender, s.Password)
		has[s.Sender] = s.Password
	}
	for i := range c.base.OUCHAccounts {
		a := &c.base.OUCHAccounts[i]
		a.Password = cmp.Or(had[a.Username], a.Password)
		has[a.Username] = a.Password
	}
}

// removeOwn removes a file if it is still the one that the cluster made.
func (c *Cluster) removeOwn(name string) {
	if c.claim.owns(c.dir, name) {
		_ = os.Remove(filepath.Join(c.dir, name))
	}
}

// Lasts tells whether the market stays when the cluster stops.
func (c *Cluster) Lasts() bool { return c.options.lasts() }

// Continues reports whether the replicas have started with the market of an earlier demo.
func (c *Cluster) Continues() bool { return c.continues }
