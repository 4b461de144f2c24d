package config

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/disk"
)

// Each replica has a random token in its directory, which only its own user can read. The replica
// sends the token with its requests, and so do commands with its file. The port http asks for a
// member's token (internal/server/httpapi/tokens.go).

// TokenHeader is the HTTP header with a token. Package replica uses it for its Config.Secrets.
const TokenHeader = "Cluster-Secret"

// tokenText matches a token's file: a random text, and its time in ns since the Unix epoch.
var tokenText = regexp.MustCompile(`^[A-Z2-7]{26,} [0-9]{20}\n$`)

func (c *Config) tokenFile() string {
	return filepath.Join(c.Dir, fmt.Sprintf("replica-%d.token", c.ID))
}

// DrawToken fixes the token of a starting replica: the stored one, or else a new one. The replica
// calls it before it shares the configuration between goroutines.
func (c *Config) DrawToken() {
	c.token = c.storedToken()
	if c.token == "" {
		c.token = fmt.Sprintf("%s %020d\n", rand.Text(), max(time.Now().UnixNano(), 0))
	}
}

// StoreToken writes the token of DrawToken to its file. The replica has locked its directory.
func (c *Config) StoreToken() error {
	if c.token == c.storedToken() {
		return nil
	}
	return disk.Replace(c.tokenFile(), []byte(c.token))
}

// storedToken returns the text of the token's file, or "" if it is damaged or cannot be read.
func (c *Config) storedToken() string {
	text, _ := os.ReadFile(c.tokenFile())
	if !tokenText.Match(text) {
		return ""
	}
	return string(text)
}

// tokenSecrets returns the value of replica.Config.Secrets with which requests carry the token.
func (c *Config) tokenSecrets() []string {
	if c.token != "" {
		return []string{c.token}
	}
	if stored := c.storedToken(); stored != "" {
		return []string{stored}
	}
	return nil
}

// Token returns the value of TokenHeader, or "" if this user cannot read the replica's token.
func (c *Config) Token() string {
	header := http.Header{}
	on := replica.Config{Cluster: c.Cluster, Secrets: c.tokenSecrets()}
	on.Authorize(header)
	return header.Get(TokenHeader)
}
