package config

import (
	"fmt"

	"github.com/pelletier/go-toml/v2"
)

// removedKey is a top-level key that earlier releases wrote into new files. The files of running
// clusters still have it.
type removedKey struct {
	// kept is the value that asked for today's behaviour. A file may still have it. If
	// kept is nil, the key has no effect whatever its value.
	kept any
	// step says what has changed for a file with another value, and what to do.
	step string
}

var removedKeys = map[string]removedKey{
	"plain_book": {},
	"strict": {true, "empty replicas always wait for exchange found, and administration always " +
		"needs a login or a replica's files; give a login to each program that administers " +
		"through the port http, and remove this line"},
	"file_founds_only": {true, "a file now only bootstraps the market; remove this line, and " +
		"change reference data with the commands of exchange admin, or with exchange admin apply"},
}

// checkRemoved reports whether a key of the file is a removed one. It notes a problem if the
// value asks for the removed behaviour.
func (f *configFile) checkRemoved(line int, key string) bool {
	removed, found := removedKeys[key]
	if !found {
		return false
	}
	var values map[string]any
	if err := toml.Unmarshal(f.text(), &values); err != nil {
		f.add(line, "", fmt.Sprintf("%s: %v", key, err))
	} else if removed.kept != nil && values[key] != removed.kept {
		f.add(line, "", fmt.Sprintf("%s = %v is no longer supported: %s", key, values[key], removed.step))
	}
	return true
}
