package config

import "exchange/internal/cli/datadir"

// dataPaths are the settings that may be relative, for package datadir.
func (c *Config) dataPaths(file string) datadir.Paths {
	return datadir.Paths{File: file, ID: c.ID, Dir: &c.Dir, Journal: &c.Journal.Dir}
}

// NoteDirectory lets later commands with the same file find a relative dir or journal.dir from any
// working directory. Call it before data is written there. See datadir.Paths.Note for its errors.
func (c *Config) NoteDirectory(file string) error { return c.dataPaths(file).Note() }
