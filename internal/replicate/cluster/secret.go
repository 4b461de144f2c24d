package cluster

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// secrets returns those of which a request to the port state needs one. Without the setting secret
// they are the passwords of Redis: nobody is to get the data with less than a client needs.
func (c *Config) secrets() []string {
	all := []string{c.Secret}
	if c.Secret == "" {
		all = c.Redis.passwords()
	}
	if c.PreviousSecret != "" && len(all) > 0 {
		all = append(all, c.PreviousSecret)
	}
	return all
}

// passwords returns those of Redis' default user, also where settings has them.
func (r *Redis) passwords() []string {
	if r.Password != "" {
		return []string{r.Password}
	}
	return passwordsIn(strings.Join(r.Settings, "\n"), maxIncludes)
}

// maxIncludes bounds how deep files include others.
const maxIncludes = 8

// passwordsIn reads settings of Redis, and the files that they name. Redis itself reports a file
// that cannot be read.
func passwordsIn(settings string, depth int) (all []string) {
	for line := range strings.Lines(settings) {
		var found []string
		switch words := strings.Fields(line); {
		case len(words) > 1 && depth > 0 && (strings.EqualFold(words[0], "include") || strings.EqualFold(words[0], "aclfile")):
			files, _ := filepath.Glob(strings.Trim(strings.Join(words[1:], " "), `"'`))
			for _, name := range files {
				text, _ := os.ReadFile(name)
				all = append(all, passwordsIn(string(text), depth-1)...)
			}
		case len(words) > 1 && strings.EqualFold(words[0], "requirepass"):
			found = []string{strings.Join(words[1:], " ")}
		case len(words) > 2 && strings.EqualFold(words[0], "user") && words[1] == "default":
			for _, rule := range words[2:] {
				rule = strings.Trim(rule, `"'`)
				if strings.HasPrefix(rule, ">") || strings.HasPrefix(rule, "#") {
					found = append(found, rule[1:])
				}
			}
		}
		for _, password := range found {
			password = strings.Trim(password, `"'`)
			if password != "" {
				all = append(all, password)
			}
		}
	}
	return all
}

func (c *Config) checkSecrets() error {
	if c.PreviousSecret != "" && len(c.secrets()) == 0 {
		return errors.New("previous_secret: there is no current secret; set secret, or remove previous_secret")
	}
	return nil
}

// OpenState returns a warning if the port state gives all data to other hosts, or to those whom
// Redis would refuse. Empty: it does not.
func (c *Config) OpenState() string {
	self, _ := c.Member()
	host, _, _ := net.SplitHostPort(self.State)
	at, err := netip.ParseAddr(host)
	local := host == "localhost" || err == nil && at.IsLoopback()
	guarded := c.Redis.ClientCA != "" || slices.ContainsFunc(c.Redis.Settings, func(line string) bool {
		name, _, _ := strings.Cut(strings.ToLower(strings.TrimSpace(line)), " ")
		return name == "user" || name == "include" || name == "aclfile"
	})
	if len(c.secrets()) > 0 || local && !guarded {
		return ""
	}
	return fmt.Sprintf("whoever reaches state = %q can read all data; set secret at all members", self.State)
}
