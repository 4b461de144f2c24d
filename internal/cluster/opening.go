package cluster

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"exchange/internal/apikey"
	"exchange/internal/cli/outfile"
	"exchange/internal/config"
	"exchange/internal/localcluster"
)

// A demo's replicas keep clients waiting while the file openingName exists (admission.Opening). The
// file is written before the replicas start, and Open removes it when the market is whole.
const openingName = "demo-opening"

// DemoMarket is what a cluster needs to know of a demo's market. Start calls the methods in their
// order.
type DemoMarket interface {
	// Continue is called only if a lasting demo has left a market. It returns the record to keep.
	Continue(Earlier) (record []byte, err error)
	// Configure takes the place of Options.Market. builders are the OUCH accounts that build the
	// opening book, and so may log in before Open.
	Configure(*config.Config) (builders []string, err error)
	// Keys returns the firms' API keys. Reset calls it again.
	Keys(seed string) []apikey.Credentials
}

// offer says which credentials cluster.json lists.
type offer struct {
	keys []apikey.Credentials
	// withheld names the sessions and accounts of the configuration that no longer work.
	withheld []string
}

// Offer sets the API keys in cluster.json, and leaves out the FIX sessions (SENDER>TARGET) and OUCH
// accounts that are withheld.
func (c *Cluster) Offer(keys []apikey.Credentials, withheld []string) error {
	c.offer.Store(&offer{keys, withheld})
	return c.describe()
}

// applyTo puts the offer into a description. A cluster that is no demo has none.
func (o *offer) applyTo(f *File) {
	if o == nil {
		return
	}
	f.APIKeys = o.keys
	f.FIXSessions = slices.DeleteFunc(f.FIXSessions,
		func(s Session) bool { return slices.Contains(o.withheld, s.Sender+">"+s.Target) })
	f.OUCH = slices.DeleteFunc(f.OUCH, func(a Account) bool { return slices.Contains(o.withheld, a.Username) })
}

// beginOpening makes the replicas that start from now on keep their clients waiting.
func (c *Cluster) beginOpening() error {
	c.opening.Store(true)
	c.offer.Store(&offer{keys: c.options.DemoMarket.Keys(c.keySeed)})
	c.removeOwn(openingName)
	// The flows enter their backstops over REST, so their key builds the opening book too.
	builders := append(slices.Clone(c.builders), c.KeyOf(PlayerFirm).Key)
	err := localcluster.WriteNew(filepath.Join(c.dir, openingName), []byte(strings.Join(builders, "\n")+"\n"))
	if err != nil {
		return fmt.Errorf("directory %s: %w", c.dir, outfile.Reason(err))
	}
	return nil
}

// Open lets the clients of a demo in, and lets cluster.json name the leader. From now on a lasting
// demo's market is kept.
func (c *Cluster) Open() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.claim.Opened, c.claim.Unfinished = true, false
	err := c.claim.write(c.lock)
	if err != nil {
		return fmt.Errorf("directory %s: %w", c.dir, outfile.Reason(err))
	}
	c.removeOwn(openingName)
	c.opening.Store(false)
	return c.describe()
}

// demoArguments are what the replicas of a demo, or of a light cluster, get on their command line.
func (c *Cluster) demoArguments() []string {
	if c.options.DemoMarket == nil && !c.options.Light {
		return nil
	}
	return []string{"--demo-opening", filepath.Join(c.dir, openingName),
		fmt.Sprint("--demo-show-fix=", c.base.Demo.ShowFIX), "--demo-traders=" + strings.Join(c.base.Demo.SampleTraders, ","),
		"--demo-reset-at", fmt.Sprint(c.base.Demo.ResetAt), fmt.Sprint("--demo-disposable=", c.IsDisposable())}
}
