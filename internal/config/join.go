package config

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"

	"exchange/consensus/replica"
	"exchange/internal/cli/shell"
	"exchange/internal/cli/textfile"
	"exchange/internal/membership"
	"exchange/internal/pemfile"
)

// A file with the key join is read over the cluster's settings; see package membership.

// ClusterSettings returns what a member gives to a host that joins: see membership.Settings.
func (c *Config) ClusterSettings(h *membership.Host) ([]byte, error) {
	own, err := c.withoutHost()
	if err != nil {
		return nil, err
	}
	return membership.Settings(own, c.copyFile, h)
}

// withoutHost encodes the settings without those of this host, and without the reference data,
// which is in the state.
func (c *Config) withoutHost() ([]byte, error) {
	shared := *c
	for _, value := range reflect.ValueOf(&shared).Elem().Fields() {
		if value.CanSet() && (value.Kind() == reflect.Slice || value.Kind() == reflect.Map) {
			value.SetZero()
		}
	}
	shared.Join, shared.Pprof, shared.Journal.Dir, shared.Day = "", "", "", Default().Day
	shared.Replication.TLSCertificate, shared.Replication.TLSKey, shared.RolledOut = "", "", false
	shared.Gateway.Rings = ""
	var err error
	shared.Dir, err = filepath.Abs(c.Dir)
	if err != nil {
		return nil, err
	}
	return shared.Encode()
}

// overSettings reads a file with the key join over the cluster's settings. own is that file alone.
func overSettings(own *Config, text, settings []byte) *configFile {
	f, cluster := readConfigFile(text, settings), &readConfigFile(settings, nil).config
	f.config.Journal.Dir = own.Journal.Dir // it may have been relative
	f.config.copyFile = membership.SettingsFile(own.Dir, own.ID)
	f.config.durabilityFollows = f.places.line["durability"] == 0
	f.config.ID, f.config.Dir, f.config.Join = own.ID, own.Dir, cmp.Or(cluster.Join, own.Join)
	if f.config.Provider == "shm" { // the members find each other in one directory
		f.config.Journal.Dir, f.config.Dir = f.config.journalDir(), cluster.Dir
	}
	return f
}

// joinFlags returns the flags of serve --join for a new member whose host is laid out like this
// one. In the name of a certificate or key, the new member's id replaces this replica's.
func (c *Config) joinFlags(id int) string {
	flags := "--dir " + shell.Path(c.Dir)
	if shown, _ := c.Replication.shown(); shown != nil { // an error keeps the replica from starting
		f := shown.InUse.Load()
		renamed := strings.NewReplacer(fmt.Sprintf("replica-%d.", c.ID), fmt.Sprintf("replica-%d.", id))
		flags += renamed.Replace(" --tls-certificate " + shell.Path(f.CertificatePath) + " --tls-key " + shell.Path(f.KeyPath))
		flags += " --tls-authority " + shell.Path(f.AuthorityPath)
	}
	return flags
}

// joinProblems checks what a file with the key join needs before it has the cluster's settings.
func (f *configFile) joinProblems(c *Config) []Problem {
	k := &checker{Config: c}
	if _, err := portOf(strings.TrimPrefix(c.Join, "https://")); err != nil {
		k.wrong("join", "join: %q %v; write a member's http address, or https:// and its admin address", c.Join, err)
	}
	if f.places.line["id"] == 0 || c.ID < 1 || c.ID > membership.MaxID {
		k.wrong("id", "id: a host that joins needs its id, 1..%d", membership.MaxID)
	}
	if len(c.Members) > 0 {
		k.wrong("join", "join: a host that joins gets the members from the cluster; remove join or members")
	}
	if c.RolledOut {
		k.wrong("rolled_out", "rolled_out: a host that joins follows the cluster, not a file; remove join or rolled_out")
	}
	return k.found
}

// loadJoined is Load for a file with the key join.
func loadJoined(path string, text []byte, f *configFile) (*configFile, error) {
	own, err := f.checked(path, f.joinProblems)
	if err != nil {
		return nil, err
	}
	settings, err := os.ReadFile(membership.SettingsFile(own.Dir, own.ID))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("config %s: %w; start it with exchange serve, or use --http with a member's address", path, ErrNotJoined)
	} else if err != nil {
		return nil, fmt.Errorf("config: %w", err)
	}
	return overSettings(own, text, settings), nil
}

// ErrNotJoined is the error of Load for a right file of a host that has not got its settings yet.
var ErrNotJoined = errors.New("this host has not joined the cluster yet")

// Join gets the cluster's settings for a file with the key join, and waits until the host is a
// member. It does nothing for other files, and leaves their errors to Load.
func Join(ctx context.Context, path string, waits func(why string)) error {
	text, err := textfile.Read(path)
	s, wrong := expand(path, text)
	f := readConfigFile(s.text, nil)
	if err != nil || wrong != nil || f.config.Join == "" {
		return nil
	}
	own, err := f.checked(path, f.joinProblems)
	if err != nil {
		return s.locate(err)
	}
	secure, err := own.replicationTLS()
	if err != nil {
		return err
	}
	if secure != nil { // the host's own certificate names the cluster
		pair, _ := pemfile.ReadPair(own.Replication.TLSCertificate, own.Replication.TLSKey)
		for _, name := range pair.Leaf.DNSNames {
			if cluster, is := strings.CutPrefix(name, fmt.Sprintf("replica-%d.", own.ID)); is {
				own.Cluster = cluster
			}
		}
	}
	if secure, err = own.InnerTLS(); err != nil {
		return err
	}
	if saved, err := Load(path); err == nil { // The host at the key join may have left meanwhile.
		if on, err := saved.Host(); err == nil {
			own.RecallLeft(&on)
		}
	}
	return own.Program().Join(ctx, membership.Joining{
		Own: replica.Config{ID: own.ID, Dir: own.Dir, Join: own.Join, StateTLS: secure, Waits: waits},
		Host: func(settings []byte) (replica.Config, error) {
			c, err := overSettings(own, s.text, settings).checked(path, func(*Config) []Problem { return nil })
			if err != nil {
				return replica.Config{}, err
			}
			c.Members, c.inForce = nil, own.inForce
			return c.Host()
		},
	})
}
