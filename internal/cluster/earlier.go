package cluster

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"exchange/internal/cli/outfile"
	"exchange/internal/config"
	"exchange/internal/disk"
)

// recordName is the file in which a lasting demo remembers what it has given its firms.
const recordName = "demo-record.json"

// demoNames are the files that only a demo writes.
var demoNames = []string{openingName, recordName, "." + recordName}

// Earlier is what a lasting demo has left for the next one.
type Earlier struct {
	// Record is the last text of SaveRecord. It is nil if an older program ran the demo, which kept
	// no record. The next three fields are set only then.
	Record []byte
	// Config is the last configuration, Passwords has the passwords by SenderCompID or user name,
	// and Files has the names of the demo's files, relative to the directory.
	Config    *config.Config
	Passwords map[string]string
	Files     []string
	// Emptied says that the demo ended during a reset, so that the market begins anew.
	Emptied bool
}

// readEarlier reads what the demo before has left.
func (c *Cluster) readEarlier() (e Earlier, err error) {
	e.Emptied = c.claim.Unfinished
	if c.claim.Opened {
		e.Record, err = os.ReadFile(filepath.Join(c.dir, recordName))
	} else {
		e.Passwords, e.Files = c.claim.Passwords, slices.Sorted(maps.Keys(c.claim.Files))
		var text []byte
		text, err = os.ReadFile(c.file(1, "toml"))
		if err == nil {
			e.Config, _, err = config.ReadReference(c.file(1, "toml"), text)
		}
	}
	if err != nil {
		return e, fmt.Errorf("the market in %s cannot continue: %w; put the file back, or start an empty market "+
			"with --fresh", c.dir, err)
	}
	return e, nil
}

// SaveRecord keeps a text for the next demo in the directory, if the demo lasts. The text is on the
// disk when the call returns.
func (c *Cluster) SaveRecord(text []byte) error {
	if !c.Lasts() {
		return nil
	}
	if err := disk.Replace(filepath.Join(c.dir, recordName), text); err != nil {
		return fmt.Errorf("directory %s: %s: %w", c.dir, recordName, outfile.Reason(err))
	}
	return nil
}
