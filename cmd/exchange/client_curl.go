package main

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"exchange/internal/cli/textfile"
	"exchange/internal/client/rest"
	"exchange/internal/cluster"
	"exchange/internal/remote"

	"github.com/spf13/cobra"
)

// curlOptions are the flags of client --curl.
type curlOptions struct {
	on                           bool
	http, keyFile, request, data string
}

const curlHelp = `With --curl it sends nothing. It prints a signed REST request as a curl command, which is valid for 30 seconds.
For a demo that is an order of the firm BOT1. For another cluster it is GET /orders, with the key of --key-file, or
of the environment's API_KEY, API_SECRET and API_PASSPHRASE. --request and --data choose another request.`

func (o *curlOptions) flags(c *cobra.Command) {
	f := c.Flags()
	f.BoolVar(&o.on, "curl", false, "print a signed REST request as a curl command")
	f.StringVar(&o.http, "http", "", "with --curl: a replica's web port, HOST:PORT or https://HOST:PORT (default: that of the demo, or of -c)")
	f.StringVar(&o.keyFile, "key-file", "", "with --curl: a file with the output of exchange admin key add --json")
	f.StringVar(&o.request, "request", "", "with --curl: method and path, like 'GET /fills?limit=5' (with --data: POST /orders)")
	f.StringVar(&o.data, "data", "", "with --curl: the request's JSON body")
	for _, other := range []string{"fix", "ouch", "sender", "target", "username", "password", "password-file", "decimals",
		"patience", "json", "fail-on-reject", "tls", "tls-certificate", "tls-key", "tls-name"} {
		c.MarkFlagsMutuallyExclusive("curl", other)
	}
	c.MarkFlagsMutuallyExclusive("http", "config")
}

func (o *curlOptions) check() error {
	if !o.on && o.http+o.keyFile+o.request+o.data != "" {
		return errors.New("--http, --key-file, --request and --data need --curl")
	}
	return nil
}

// requestLine allows only what curl sends unchanged.
var requestLine = regexp.MustCompile(`^(GET|POST|PATCH|DELETE) +(/[!"$-~]*)$`)

func (o *curlOptions) print(c *cobra.Command, configFile, dir string) error {
	key, err := o.key()
	if err != nil {
		return err
	}
	replica, demo, err := o.replica(configFile, dir)
	if err != nil {
		return err
	}
	if key == (rest.Key{}) {
		if demo == nil || len(demo.APIKeys) == 0 {
			return errors.New("--curl has no API key: name a file with --key-file, or set API_KEY, API_SECRET and API_PASSPHRASE; " +
				"`exchange admin key add PARTICIPANT --json` makes a key")
		}
		key = rest.KeyOf(demo.APIKeys[0])
	}
	request, body := o.request, o.data
	if request+body == "" && demo != nil && demo.Demo && // elsewhere a sample order could cost money
		slices.Contains(demo.Symbols(), cluster.IdleSymbols[0]) {
		body = fmt.Sprintf(`{"product_id":"%s-USD","side":"buy","price":"9.99","size":"10","client_oid":"%s"}`,
			cluster.IdleSymbols[0], rand.Text())
	}
	if body != "" {
		request = cmp.Or(request, "POST /orders")
	}
	line := requestLine.FindStringSubmatch(cmp.Or(request, "GET /orders"))
	if line == nil {
		return fmt.Errorf("--request %q: write GET, POST, PATCH or DELETE and a path without blanks, like 'GET /fills?limit=5'", request)
	}
	var options []string
	authority := c.Flag("tls-authority").Value.String()
	if authority == "" && configFile != "" && strings.HasPrefix(replica, "https://") {
		authority = authorityForClients(configFile)
	}
	if authority != "" {
		options = []string{"--cacert", authority}
		if !strings.HasPrefix(replica, "https://") {
			return fmt.Errorf("--tls-authority: %s has no TLS; name the port http_tls with --http https://HOST:PORT", replica)
		}
	}
	_, err = fmt.Fprintln(c.OutOrStdout(), key.Curl(time.Now(), replica, line[1], line[2], body, options...))
	return err
}

// key is that of the file or of the environment; empty: none was given.
func (o *curlOptions) key() (key rest.Key, err error) {
	source := "the environment's API_KEY, API_SECRET and API_PASSPHRASE"
	if o.keyFile == "" {
		key = rest.Key{Key: os.Getenv("API_KEY"), Secret: os.Getenv("API_SECRET"), Passphrase: os.Getenv("API_PASSPHRASE")}
		if key.Secret+key.Passphrase == "" { // API_KEY alone is probably another program's
			return rest.Key{}, nil
		}
	} else if text, err := textfile.Read(o.keyFile); err != nil {
		return key, fmt.Errorf("--key-file: %w", err)
	} else {
		source = "--key-file " + o.keyFile
		if json.Unmarshal(text, &key) != nil {
			return key, fmt.Errorf("%s is not a JSON object; write the output of `exchange admin key "+
				"add --json` there", source)
		}
	}
	if secret, err := base64.StdEncoding.DecodeString(key.Secret); err != nil || len(secret) == 0 || key.Key == "" || key.Passphrase == "" {
		return key, fmt.Errorf("%s: a key, a secret in base64 and a passphrase are needed, as `exchange admin key add` shows them", source)
	}
	return key, nil
}

// replica returns the URL of a web port, and the demo's description if the cluster is one.
func (o *curlOptions) replica(configFile, dir string) (url string, demo *cluster.File, err error) {
	if configFile != "" {
		cfg, err := remote.Load(configFile)
		if err != nil {
			return "", nil, err
		}
		for _, m := range cfg.Members {
			if m.ID == cfg.ID && m.HTTPTLS != "" {
				return "https://" + m.HTTPTLS, nil, nil
			} else if plain := cmp.Or(m.HTTP, m.HTTPPublic); m.ID == cfg.ID && plain != "" {
				return "http://" + plain, nil, nil
			}
		}
		return "", nil, fmt.Errorf("%s: the replica has no web port; name one with --http", configFile)
	}
	address := strings.TrimPrefix(o.http, "http://")
	if all, err := addressesOf("--http", address); err != nil {
		return "", nil, err
	} else if len(all) > 1 {
		return "", nil, fmt.Errorf("--http %s: a request goes to one replica; name one", o.http)
	}
	if address == "" || dir != "" {
		if _, demo, err = findCluster(dir); err != nil {
			return "", nil, err
		}
		address = cmp.Or(address, demo.Addresses(cluster.Replica.HTTPAddress)[0])
	}
	if strings.HasPrefix(address, "https://") {
		return address, demo, nil
	}
	return "http://" + address, demo, nil
}
