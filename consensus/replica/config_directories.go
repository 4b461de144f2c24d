package replica

import (
	"cmp"
	"fmt"

	"exchange/internal/planted"
)

// A replica has two directories, Config.Dir and that of its journal. They may be on different
// disks, and a change of Config.Durability takes the journal out of use, or into it.

// checkDirectories refuses the journal of another cluster than that of Dir. A replica that started
// with it would displace the member with its id there.
func (c *Config) checkDirectories() error {
	if c.Journal == "" || planted.Bug("the journal of another cluster is opened") {
		return nil
	}
	f, _ := readEpochFile(c.Disk(), c.Journal) // lockStorage reports an error, and another owner
	own, theirs := c.numberInDir(), f.Record.Begun.Founded
	if f.Cluster != c.Cluster || f.ID != c.ID || f.Record.Log == 0 || own == 0 || theirs == 0 || own == theirs {
		return nil
	}
	return fmt.Errorf("journal %s belongs to %w, with the id %s; dir %s belongs to the cluster %s. "+
		"Mount the right disk, or move this journal away. If the journal is the right one, remove %s",
		c.Journal, ErrOtherCluster, idOf(theirs), c.Dir, idOf(own), c.path("id"))
}

// membersFile reads the file with the known list: that of the journal, or without a journal one in
// Dir. After a change of Durability it reads the file that it used before: the member at Join may
// be gone, and the addresses in Members may belong to another cluster by now.
func (c *Config) membersFile() (epochFile, error) {
	path, other := c.path("members"), epochPath(cmp.Or(c.Journal, c.LeftJournal))
	if c.Journal != "" {
		path, other = other, path
	}
	f, err := readSealed(c.Disk(), path)
	if err != nil || c.Journal+c.LeftJournal == "" {
		return f, err
	}
	switch before, err := readSealed(c.Disk(), other); {
	case err != nil || before.Members == nil:
	case f.Members == nil && c.Join != "":
		return before, nil
	case c.Journal == "" && before.Members.Founded == c.numberInDir() && (f.Members == nil || before.Members.newer(*f.Members)):
		return before, nil
	}
	return f, nil
}
