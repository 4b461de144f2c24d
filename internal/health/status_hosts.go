package health

import (
	"fmt"

	"exchange/internal/records"
)

// printTime says how the market's time differs from the clocks, as the leader sees it.
func printTime(out *report, s Survey) {
	if s.Leader == 0 {
		return
	}
	clock := s.Status(s.Leader).Clock
	if problem := clock.Problem(); problem != "" {
		out.alarm(problem + ". " + clock.Advice())
	}
}

// fullDisk is the free space below which a journal may find no room for its next segment, bytes.
const fullDisk = 160 << 20

// printFullDisks names the replicas whose journal has little or no room to grow.
func printFullDisks(out *report, s Survey) {
	for id, st := range s.Answers() {
		if st.DiskSize > 0 && st.DiskFree < min(fullDisk, st.DiskSize/10) {
			text := fmt.Sprintf("replica %d: the disk of its journal is full, with %s free. The replica stops when "+
				"the journal needs more room: free the disk", id, records.Size(int64(st.DiskFree)))
			out.alarm(text)
		} else if st.DiskFree < st.DiskSize/10 {
			out.warn(fmt.Sprintf("replica %d: less than a tenth of its journal's disk is free. Make room on it", id))
		}
	}
}
