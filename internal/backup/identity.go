package backup

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"exchange/consensus/journal"
	"exchange/consensus/replica"
	"exchange/internal/cli/shell"
)

// A backup has the id of its cluster, and a replica's dir keeps its own when the journal is moved
// away. A restored cluster gets a new id, so dir also lists the ids that were restored there.

// mostRestored bounds that list.
const mostRestored = 100

func (s *source) restoredFile() string {
	return filepath.Join(s.Config.Dir, fmt.Sprintf("replica-%d.restored", s.Config.ID))
}

func (s *source) restoredIDs() []string {
	text, _ := os.ReadFile(s.restoredFile()) // without it the operator is asked
	return strings.Fields(string(text))
}

func (s *source) ownID() string {
	return replica.StoredClusterID(&replica.Config{Dir: s.Config.Dir, ID: s.Config.ID})
}

// checkCluster refuses to restore the backup of another cluster, unless FromCluster names it.
func (s *source) checkCluster() error {
	if s.FromCluster != "" && s.FromCluster == s.clusterID {
		return nil
	}
	wanted, own := s.Config.Cluster, s.ownID()
	if s.FromCluster != "" {
		wanted = s.FromCluster
	}
	switch {
	case s.cluster != "" && s.cluster != wanted:
		return fmt.Errorf("%s is of cluster %q, not of %q; if that is intended, add --from-cluster %s",
			s.dir, s.cluster, wanted, shell.Word(s.cluster))
	case wanted == s.Config.Cluster && s.clusterID != "" && own != "" && s.clusterID != own && !slices.Contains(s.restoredIDs(), s.clusterID):
		return fmt.Errorf("%s is of the cluster with the id %s, and this replica of %s; if that is intended, add --from-cluster %s",
			s.dir, s.clusterID, own, shell.Word(s.clusterID))
	}
	return nil
}

// noteRestored adds the ids of the backup and of the cluster that ends to the list.
func (s *source) noteRestored() error {
	if s.Config == nil || s.clusterID == "" {
		return nil
	}
	if _, err := os.Stat(s.Config.Dir); err != nil {
		return nil // the replica has never run here, so dir has no id to compare with
	}
	ids := slices.DeleteFunc(s.restoredIDs(), func(id string) bool { return id == s.clusterID || id == s.ownID() })
	ids = append(ids[max(len(ids)-mostRestored, 0):], s.ownID(), s.clusterID)
	return journal.WriteFile(journal.SystemDisk(), s.restoredFile(), []byte(strings.Join(ids, "\n")+"\n"))
}
