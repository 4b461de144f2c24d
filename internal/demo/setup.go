package demo

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"exchange/internal/apikey"
	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/demo/market"
)

// setup is a demo's cluster.DemoMarket.
type setup struct {
	*Demo
	// sample configures the market without a file; nil: there is a file.
	sample func(*config.Config) market.Logons
}

// isLesson reports whether the market is for a group of people: they compete, or have handouts for
// other hosts. Such a market is worth keeping, and a login that has leaked must never work again.
// Other markets are for tests, which need the same state at every start and after every reset.
func (o *Options) isLesson() bool {
	return o.File != nil && (o.File.Demo.Ranking != "" || o.Listen != "")
}

// Continue takes the record of the earlier demo.
func (s setup) Continue(earlier cluster.Earlier) ([]byte, error) {
	record := market.NewRecord()
	if earlier.Record == nil {
		record = market.RecordOfOlder(earlier.Config, earlier.Passwords, s.olderFirms(earlier.Files))
	} else if err := json.Unmarshal(earlier.Record, record); err != nil {
		return nil, fmt.Errorf("its record is damaged: %w; restore the directory, or start an empty market with "+
			"--fresh", err)
	}
	if earlier.Emptied {
		record.Restart(s.options.isLesson())
	}
	return encodeRecord(record), s.market.Continue(record)
}

// olderFirms lists the firms of an older program's market. Each firm of a file has had a handout.
func (s setup) olderFirms(files []string) (names []string) {
	if s.sample != nil {
		return s.firmNames()
	}
	for _, file := range files {
		if filepath.Dir(file) == handoutsFolder {
			names = append(names, strings.TrimSuffix(filepath.Base(file), handoutEnding))
		}
	}
	return names
}

// Configure puts the market into the configuration, and returns the demo's own OUCH accounts.
func (s setup) Configure(c *config.Config) (builders []string, err error) {
	if s.sample != nil {
		s.logons = s.sample(c)
		s.configureFIXLog(c)
		return nil, nil
	}
	s.logons = s.market.Configure(c, s.passwordSeed())
	s.configureFIXLog(c)
	err = s.market.Check(c)
	if err != nil {
		return nil, fmt.Errorf("market %s: %w", s.options.MarketFile, err)
	}
	return slices.Concat(s.logons.Flows, s.logons.Counterparties), nil
}

// Keys returns the firms' keys, but for those that an operator has removed.
func (s setup) Keys(seed string) (keys []apikey.Credentials) {
	for _, name := range s.firmNames() {
		if !s.market.Record.Member(name).KeyRevoked {
			keys = append(keys, s.market.Record.Key(name, seed))
		}
	}
	return keys
}

// passwordSeed returns the seed of the passwords that the record does not have yet.
func (d *Demo) passwordSeed() string { return cmp.Or(d.market.Demo.Seed, rand.Text()) }

// renewPasswords gives the configuration for a reset the passwords that the record has now.
func (d *Demo) renewPasswords(c *config.Config) {
	if d.options.isLesson() {
		renewed := config.Default()
		d.market.Configure(&renewed, d.passwordSeed())
		c.FIXSessions, c.OUCHAccounts = renewed.FIXSessions, renewed.OUCHAccounts
	}
}

func (d *Demo) firmNames() (names []string) {
	for _, firm := range d.market.Firms {
		names = append(names, firm.Name)
	}
	return names
}

func encodeRecord(record *market.Record) []byte {
	text, _ := json.MarshalIndent(record, "", " ") // it has only texts, numbers and maps by text
	return text
}

// saveRecord keeps the record for the next demo, if this one lasts.
func (r *round) saveRecord() error { return r.cluster.SaveRecord(encodeRecord(r.market.Record)) }
