package health

import (
	"strings"
	"testing"

	"exchange/internal/replicaapi"
	"exchange/internal/store/archive"
)

func TestArchivesInTheReport(t *testing.T) {
	type status = replicaapi.ArchiveStatus
	gap := func(state archive.State) []replicaapi.ArchiveGap {
		return []replicaapi.ArchiveGap{{Gap: archive.Gap{First: 1, Last: 256, State: state}, Of: "the feed"}}
	}
	gone := status{Gone: 300, Gaps: gap(archive.Gone)}
	for _, c := range []struct {
		first, second status
		warning       string
	}{
		{status{Fetching: 256, Gaps: gap(archive.Fetching)}, status{}, "replica 1 is fetching messages 1 to 256 of the feed"},
		{gone, gone, "messages 1 to 256 of the feed, and 44 more messages"},
		{status{Removed: 256, Gaps: gap(archive.Removed)}, status{}, ""},
	} {
		out := &report{brief: true}
		printArchives(out, Survey{Replicas: []ReplicaStatus{{ID: 1, Status: &replicaapi.Status{Archive: &c.first}},
			{ID: 2, Status: &replicaapi.Status{Archive: &c.second}}}})
		if len(out.lines) != min(len(c.warning), 1) || c.warning != "" && !strings.Contains(out.lines[0].Text, c.warning) {
			t.Errorf("the report is %v, want %q", out.lines, c.warning)
		}
	}
}
