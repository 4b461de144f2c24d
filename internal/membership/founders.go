package membership

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"exchange/consensus/replica"

	"github.com/pelletier/go-toml/v2"
)

// Until the first change of members no list is stored, and each replica counts the majorities of
// its file. A tool that rolls files out adds new members to them before a command can add those to
// the cluster. A replica that restarts in between must still count as the running ones do.

// Founders returns the members of a file without those that the cluster does not have yet. It knows
// them from the replica's last start and from the other members, so either the directory or the
// others may be lost. It notes the result for the next start. on has the file's members.
func Founders(on *replica.Config, file []Member) ([]Member, error) {
	if Stored(on) != nil {
		return file, nil
	}
	path := filepath.Join(on.Dir, fmt.Sprintf("replica-%d.founders.toml", on.ID))
	founders := slices.Clone(file)
	for _, ids := range append(askFounders(on), notedFounders(on, path)) {
		if slices.Contains(ids, on.ID) { // otherwise this replica is one of the new members
			founders = slices.DeleteFunc(founders, func(m Member) bool { return !slices.Contains(ids, m.ID) })
		}
	}
	return founders, writeTOML(path, "The members with which this replica has started last.",
		map[string]any{"ids": idsOf(founders)})
}

func idsOf(members []Member) (ids []int) {
	for _, m := range members {
		ids = append(ids, m.ID)
	}
	return ids
}

// notedFounders returns the ids of the last start. They do not count before a cluster is founded,
// or after a restore.
func notedFounders(on *replica.Config, path string) []int {
	cluster := replica.StoredClusterID(on)
	if on.Journal != "" {
		cluster = replica.JournalClusterID(on.Journal)
	}
	var noted struct{ IDs []int }
	if text, err := os.ReadFile(path); cluster == "" || err != nil || toml.Unmarshal(text, &noted) != nil {
		return nil
	}
	return noted.IDs
}

// askFounders returns the ids in the list of each other member of a cluster that was founded, and
// whose members never changed.
func askFounders(on *replica.Config) [][]int {
	ctx, cancel := context.WithTimeout(context.Background(), askTimeout)
	defer cancel()
	answers := make([][]int, len(on.Members))
	var all sync.WaitGroup
	for i, m := range on.Members {
		if m.ID == on.ID {
			continue
		}
		all.Go(func() {
			one := *on
			one.Join, one.Members = m.State, nil // without a list of its own it gets that of the member
			if list, cluster, err := replica.FindCluster(ctx, &one); err == nil && cluster != "" && list.Version == 0 {
				answers[i] = idsOf(Of(list.Members))
			}
		})
	}
	all.Wait()
	return answers
}
