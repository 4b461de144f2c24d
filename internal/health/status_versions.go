package health

import (
	"fmt"

	"exchange/internal/cli/release"
)

// printVersions names the version and commit of each replica's program, and the cluster version.
func printVersions(out *report, s Survey) {
	programs, inEffect, newest := map[int]string{}, 0, 0
	for id, st := range s.Answers() {
		programs[id] = st.Build.String()
		inEffect, newest = max(inEffect, st.ClusterVersion), max(newest, st.Build.ClusterVersion)
	}
	lines := release.Members(programs)
	for _, line := range lines {
		fmt.Fprintln(out.detailsUnless(len(lines) > 1), line)
	}
	switch {
	case inEffect == 0: // no replica has a state yet
	case inEffect < newest:
		fmt.Fprintf(out, "cluster version: %d; %d takes effect when all members support it\n", inEffect, newest)
	default:
		fmt.Fprintf(out.details(), "cluster version: %d\n", inEffect)
	}
}
