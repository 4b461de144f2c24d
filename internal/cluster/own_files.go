package cluster

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"exchange/internal/cli/outfile"
	"exchange/internal/localcluster"
)

// WriteFiles writes files into the cluster's directory, or one folder below it, by their relative
// names. They are removed with the cluster's other files. No file of somebody else is replaced.
func (c *Cluster) WriteFiles(texts map[string][]byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for name, text := range texts {
		c.removeOwn(name)
		path := filepath.Join(c.dir, name)
		if _, err := os.Lstat(path); err == nil {
			return fmt.Errorf("directory %s: the demo needs the name %s, but did not create the file; move it away",
				c.dir, name)
		}
		err := os.Mkdir(filepath.Dir(path), 0o700)
		if err == nil && !slices.Contains(c.claim.Directories, filepath.Dir(path)) {
			c.claim.Directories = append(c.claim.Directories, filepath.Dir(path))
		} else if err != nil && !errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("directory %s: %s: %w", c.dir, name, outfile.Reason(err))
		}
		c.claim.Files[name] = sumOf(text)
	}
	err := c.claim.write(c.lock)
	for name, text := range texts {
		if err == nil {
			err = localcluster.WriteNew(filepath.Join(c.dir, name), text)
		}
	}
	if err != nil {
		return fmt.Errorf("directory %s: %w", c.dir, outfile.Reason(err))
	}
	return nil
}

// WriteFolder makes the cluster's files in a folder equal to the texts, which are by name. A file
// that has its text already is not touched, so that its readers never miss it.
func (c *Cluster) WriteFolder(folder string, texts map[string][]byte) error {
	changed := map[string][]byte{}
	c.mu.Lock()
	for name := range c.claim.Files {
		if filepath.Dir(name) == folder && texts[filepath.Base(name)] == nil {
			c.removeOwn(name)
			delete(c.claim.Files, name)
		}
	}
	for name, text := range texts {
		name = filepath.Join(folder, name)
		_, err := os.Lstat(filepath.Join(c.dir, name))
		if err != nil || c.claim.Files[name] != sumOf(text) {
			changed[name] = text
		}
	}
	c.mu.Unlock()
	return c.WriteFiles(changed)
}
