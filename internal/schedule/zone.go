package schedule

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"exchange/book"
)

// zones has the time zones that were loaded, by name, so that the replica's loop reads no file.
var zones sync.Map

// LoadZone returns the time zone with a name. With an error it returns UTC.
func LoadZone(name string) (*time.Location, error) {
	if zone, loaded := zones.Load(name); loaded {
		return zone.(*time.Location), nil
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		return time.UTC, err
	}
	zones.Store(name, zone)
	return zone, nil
}

// Zone returns the market's time zone: UTC if it has none, or if this host does not know it.
func Zone(m *book.Market) *time.Location {
	s, _, _ := m.Schedule()
	zone, _ := LoadZone(s.TimeZone)
	return zone
}

// LocalZone is the name that means each host's own time zone.
const LocalZone = "Local"

// IsLocal reports whether a name means each host's own time zone. Many hosts have a link to theirs
// in the time zone database, named localtime.
func IsLocal(name string) bool { return name == LocalZone || name == "localtime" }

// LocalName returns the name by which other hosts know this host's time zone; empty: it has none.
var LocalName = sync.OnceValue(func() string {
	name, set := os.LookupEnv("TZ")
	if !set {
		link, _ := filepath.EvalSymlinks("/etc/localtime") // without the file, the zone is UTC
		name = link
		if link != "" && !strings.Contains(link, "zoneinfo/") {
			text, _ := os.ReadFile("/etc/timezone")
			name = cmp.Or(strings.TrimSpace(string(text)), LocalZone)
		}
	}
	if _, rest, found := strings.Cut(name, "zoneinfo/"); found {
		name = rest
	}
	name = cmp.Or(strings.TrimPrefix(name, ":"), "UTC")
	if _, err := LoadZone(name); err != nil || IsLocal(name) {
		return ""
	}
	return name
})
