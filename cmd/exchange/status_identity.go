package main

import (
	"fmt"
	"io"

	"exchange/internal/cluster"
)

// printIdentity shows the cluster's id, and where its replicas meet another cluster.
func printIdentity(out io.Writer, s cluster.Survey) {
	if id := s.ClusterID(); id != "" {
		fmt.Fprintln(out, "cluster id:", id)
	}
	for id, st := range s.Answers() {
		for _, text := range st.Foreign {
			fmt.Fprintln(out, colours(out).red(folded(out, fmt.Sprintf("replica %d: %s", id, text))))
		}
	}
}
