package doctor

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"

	"exchange/internal/config"
	"exchange/internal/ringlink"
)

// ringChecks tries the sockets of gateway.rings, if that is set.
func ringChecks(cfg *config.Config, running bool) []Check {
	const name = "rings"
	dir := cfg.Gateway.Rings
	if dir == "" {
		return nil
	}
	for _, protocol := range []string{ringlink.FIX, ringlink.OUCH} {
		path := ringlink.Path(dir, cfg.ID, protocol)
		listens, err := ringlink.Listens(path)
		if !running {
			err = cmp.Or(err, ringlink.Check(), takesFiles(dir))
		}
		switch {
		case err != nil:
			return []Check{{name, Problem, err.Error(), "correct gateway.rings, or remove it"}}
		case listens && !running:
			return []Check{{name, Problem, path + " is in use", "give each cluster a directory of its own in gateway.rings"}}
		case !listens && running:
			return []Check{{name, Problem, "the replica runs, and nothing listens at " + path, "restart the replica"}}
		}
	}
	return []Check{{name, OK, "clients on this host connect in " + dir, ""}}
}

// takesFiles tries to make a file in a directory, or in the nearest one above it that exists.
func takesFiles(dir string) error {
	for {
		probe, err := os.MkdirTemp(dir, ".doctor-")
		if err == nil {
			return os.Remove(probe)
		}
		if _, missing := os.Lstat(dir); missing == nil {
			return fmt.Errorf("this user cannot make files in %s", dir)
		}
		dir = filepath.Dir(dir)
	}
}
