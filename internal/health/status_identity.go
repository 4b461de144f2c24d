package health

import (
	"fmt"
	"slices"
)

// printIdentity shows the cluster's id, where its replicas meet another cluster, and their RDMA
// cards with their problems.
func printIdentity(out *report, s Survey) {
	if id := s.ClusterID(); id != "" {
		fmt.Fprintln(out.details(), "cluster id:", id)
	}
	for id, st := range s.Answers() {
		if st.Card != "" {
			fmt.Fprintf(out.details(), "replica %d: RDMA card %s\n", id, st.Card)
		}
		for _, text := range slices.Concat(st.Foreign, st.CardProblems) {
			out.alarm(fmt.Sprintf("replica %d: %s", id, text))
		}
	}
}
