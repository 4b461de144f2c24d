package schedule

import (
	"cmp"
	"fmt"
	"os"
	"path"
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

// winterTimes has the abbreviations that the time zone database knows only as fixed offsets, each
// with the names to use instead. Others, such as CET, follow their region's summer time.
var winterTimes = map[string]string{
	"EST": "America/New_York, or America/Panama",
	"MST": "America/Denver, or America/Phoenix",
	"HST": "America/Adak, or Pacific/Honolulu",
	"GMT": "Europe/London, or UTC",
}

// CheckZone returns an error if a market must not get the time zone with this name, although hosts
// may know it. A market that has such a zone already keeps it. CheckZone reads no file.
func CheckZone(name string) error {
	const advice = "use a name like Europe/Berlin, or UTC"
	folder, _, _ := strings.Cut(name, "/")
	switch instead := winterTimes[strings.ToUpper(name)]; {
	case IsLocal(name):
		return fmt.Errorf("%s means another zone on each host; %s", name, advice)
	case instead != "":
		return fmt.Errorf("%s is a fixed offset without summer time; use %s if you want no summer time", name, instead)
	case folder == "posix", folder == "right", name == "posixrules", name == "Factory",
		name != "" && name != path.Clean(name):
		return fmt.Errorf("%q is a file of some hosts, and not the name of a zone; %s", name, advice)
	}
	return nil
}

// LocalZone is the name that means each host's own time zone.
const LocalZone = "Local"

// IsLocal reports whether a name means each host's own time zone. Many hosts have a link to theirs
// in the time zone database, named localtime.
func IsLocal(name string) bool { return name == LocalZone || strings.EqualFold(name, "localtime") }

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
