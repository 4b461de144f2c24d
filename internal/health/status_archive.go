package health

import (
	"fmt"
	"strings"

	"exchange/internal/replicaapi"
	"exchange/internal/store/archive"
)

// printArchives names the messages that replicas cannot send again. A loss that several replicas
// report is named once.
func printArchives(out *report, s Survey) {
	named := map[string]bool{}
	for id, st := range s.Answers() {
		a := st.Archive
		if a == nil {
			continue
		}
		if a.CannotSave != "" {
			out.warn(fmt.Sprintf("the archive of replica %d cannot save messages: %s. Free or repair that disk; "+
				"backups of this replica may fail until then", id, a.CannotSave))
		}
		if a.Fetching > 0 {
			out.warn(fmt.Sprintf("the archive of replica %d is fetching %s. If that lasts, check its disk, "+
				"and start or remove the members that are down", id, gapsText(a, archive.Fetching, a.Fetching)))
		}
		if gone := gapsText(a, archive.Gone, a.Gone); a.Gone > 0 && !named[gone] {
			named[gone] = true
			out.warn("gone from the archives of all replicas: " + gone + ". They cannot be sent again")
		}
		if a.Removed > 0 {
			fmt.Fprintf(out.details(), "replica %d: a full archive has removed %s\n", id,
				gapsText(a, archive.Removed, a.Removed))
		}
	}
}

// gapsText lists the gaps with one state, which have the given number of messages in all.
func gapsText(a *replicaapi.ArchiveStatus, state archive.State, messages uint64) string {
	var texts []string
	for _, gap := range a.Gaps {
		if gap.State == state {
			texts = append(texts, gap.Text())
			messages -= gap.Last - gap.First + 1
		}
	}
	if messages > 0 {
		texts = append(texts, fmt.Sprintf("and %d more messages", messages))
	}
	return strings.Join(texts, ", ")
}
