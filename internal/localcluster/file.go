package localcluster

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"

	"exchange/internal/disk"
)

// FileName is the file in a cluster's directory that describes the running cluster.
const FileName = "cluster.json"

// Describe replaces the description in the directory as a whole. Calls must not overlap.
func Describe(dir string, description any) error {
	text, err := json.MarshalIndent(description, "", " ")
	if err != nil {
		return err
	}
	return disk.Replace(filepath.Join(dir, FileName), append(text, '\n'))
}

// WriteNew writes a file that is not there yet, and never through a link.
func WriteNew(path string, text []byte) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	return cmp.Or(err, f.Close())
}
