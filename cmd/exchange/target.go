package main

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"exchange/internal/cli/login"
	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/failure"
	"exchange/internal/remote"

	"github.com/spf13/cobra"
)

// target is how a command is told which cluster it talks to.
type target struct {
	dir, config, http string
	is                string // in words, when it was found

	// For the port admin.
	operator, passwordFile string
	secure                 login.TLS
}

// passwordSources ends the help of a flag that names a login.
const passwordSources = "the password comes from --password-file, or from the environment's " + login.PasswordVariable

func (t *target) flags(c *cobra.Command) {
	c.Flags().StringVar(&t.dir, "dir", "", "directory of a demo's cluster (default: the one that is running)")
	c.Flags().StringVarP(&t.config, "config", "c", "", "a replica's configuration file")
	c.Flags().StringVar(&t.http, "http", "", "HTTP address of one replica; https://HOST:PORT for its port admin, with --operator")
	c.Flags().StringVar(&t.operator, "operator", "", "the operator who logs in at the port admin; "+passwordSources)
	c.Flags().StringVar(&t.passwordFile, "password-file", "", "file whose first line is the operator's password")
	t.secure.Flags(c)
	c.MarkFlagsMutuallyExclusive("dir", "config", "http")
}

// replicas gives the HTTP addresses by replica id. It sets the login and the cluster of api.
func (t *target) replicas(api *remote.Client) (map[int]string, error) {
	addresses := map[int]string{}
	if t.passwordFile != "" && t.operator == "" {
		return nil, errors.New("--password-file has no effect without --operator; add that, or leave it out")
	}
	password, err := login.Password("", t.passwordFile)
	if err != nil {
		return nil, err
	}
	secure, err := t.secure.Config()
	if err != nil {
		return nil, err
	}
	if err := t.checkTLS(secure != nil); err != nil {
		return nil, err
	}
	api.LogIn(t.operator, password, secure)
	switch {
	case t.http != "":
		if _, err := addressesOf("--http", t.http); err != nil {
			return nil, err
		}
		s, err := api.Ask(t.http, false)
		if failure.Refused(err) || remote.NotJoined(err) {
			return nil, err
		} else if err != nil {
			return nil, fmt.Errorf("%w; is a replica running there?", err)
		}
		addresses[s.ID] = t.http
		api.Mean(s.Cluster, s.ClusterID)
		t.is = "replica at " + t.http
	case t.config != "":
		cfg, err := t.logInWithFile(api, password)
		if err != nil {
			return nil, err
		}
		addresses = remote.Addresses(cfg)
		t.is = "cluster " + cfg.Cluster + " of " + t.config
	default:
		dir, f, err := findCluster(t.dir)
		if err != nil {
			return nil, err
		}
		for _, r := range f.Replicas {
			addresses[r.ID] = r.HTTP
		}
		api.Mean("", f.StoredID(dir))
		api.UseToken(f.Token(dir))
		t.is = "demo in " + dir
	}
	return addresses, nil
}

// logInWithFile loads the configuration that -c names. Later requests of api are meant for its
// cluster, and use its replica's certificate and token.
func (t *target) logInWithFile(api *remote.Client, password string) (*config.Config, error) {
	cfg, err := remote.Load(t.config)
	if err != nil {
		return nil, err
	}
	secure, err := cfg.InnerTLS()
	if err != nil {
		return nil, err
	}
	api.LogIn(t.operator, password, secure)
	api.MeanLoaded(cfg)
	return cfg, nil
}

// configFlag lets a command take the cluster of a replica's configuration instead of a demo.
func configFlag(c *cobra.Command, config *string) {
	c.Flags().StringVarP(config, "config", "c", "", "a replica's configuration file, which has the addresses")
	c.MarkFlagsMutuallyExclusive("dir", "config")
}

// describedBy reads which cluster it is: that of a replica's configuration, or a demo. The source
// is the file that describes it. With a configuration, the description has the ports that this host
// can reach, and describedBy sets up api for their web ports. given has the user's flags for TLS,
// and may be nil.
func describedBy(api *remote.Client, configFile, dir string, given *tls.Config) (source string, f *cluster.File, err error) {
	if configFile == "" {
		if dir, f, err = findCluster(dir); err != nil {
			return "", nil, err
		}
		api.UseToken(f.Token(dir))
		return filepath.Join(dir, cluster.FileName), f, nil
	}
	cfg, err := remote.Load(configFile)
	if err != nil {
		return "", nil, err
	}
	api.MeanLoaded(cfg)
	trusted, bad := cluster.ClientTLS(cfg) // only a port with TLS reports the error
	api.LogIn("", "", cmp.Or(given, trusted))
	own, _ := cfg.Member(cfg.ID)
	return configFile, cluster.SeenFrom(cfg, &own, func() (*tls.Config, error) { return trusted, bad }), nil
}

// findCluster reads the description of a demo, and says on standard error which one it is if
// several run and none was named.
func findCluster(dir string) (string, *cluster.File, error) {
	found, err := cluster.Find(dir)
	if err != nil {
		return "", nil, err
	}
	f, err := cluster.ReadFile(found)
	if err != nil {
		return "", nil, err
	}
	if dir == "" {
		if notice := cluster.Others(found, f.Demo); notice != "" {
			fmt.Fprintln(os.Stderr, folded(os.Stderr, notice))
		}
	}
	return found, f, nil
}

// checkTLS refuses the flags of TLS beside a plain address: the password would be readable.
func (t *target) checkTLS(given bool) error {
	if given && t.http != "" && !strings.Contains(t.http, "https://") {
		return fmt.Errorf("the flags of TLS have no effect with --http %s; write https://HOST:PORT, or leave them out", t.http)
	}
	return nil
}
