package config

import (
	"os"

	"exchange/internal/cli/datadir"
	"exchange/internal/cli/textfile"
)

// dataPaths are the settings that may be relative, for package datadir.
func (c *Config) dataPaths(file string) datadir.Paths {
	return datadir.Paths{File: file, ID: c.ID, Dir: &c.Dir, Journal: &c.Journal.Dir}
}

// NoteDirectory lets later commands with the same file find a relative dir or journal.dir from any
// working directory. Call it before data is written there. See datadir.Paths.Note for its errors.
func (c *Config) NoteDirectory(file string) error { return c.dataPaths(file).Note() }

// DirOf returns the settings dir and id of a file, also for a host that has not joined yet. The
// directory is "" if the file has an error that Load will report, or is a pipe, which can be read
// only once.
func DirOf(path string) (dir string, id int) {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return "", 0
	}
	text, err := textfile.Read(path)
	s, wrong := expand(path, text)
	f := readConfigFile(s.text, nil)
	if err != nil || wrong != nil || !f.read || f.config.dataPaths(path).Resolve() != nil {
		return "", 0
	}
	return f.config.Dir, f.config.ID
}

// BackupMark returns the path of an empty file, which has the time of the replica's last current
// backup.
func (c *Config) BackupMark() string { return c.Path("backed-up") }
