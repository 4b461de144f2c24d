package health

import (
	"fmt"
	"strings"
)

// printRecords says how long records are kept, and what the replicas warn of.
func printRecords(out *report, s Survey) {
	var warnings []string
	replicas := map[string][]string{}
	for _, r := range s.Replicas {
		if r.Status == nil || r.Status.Records == nil {
			continue
		}
		if r.ID == s.Leader {
			fmt.Fprintf(out.details(), "records: %s\n", r.Status.Records)
		}
		for _, warning := range r.Status.Records.Warnings {
			replicas[warning] = append(replicas[warning], fmt.Sprint(r.ID))
			if len(replicas[warning]) == 1 {
				warnings = append(warnings, warning)
			}
		}
	}
	for _, warning := range warnings {
		out.warn("replica " + strings.Join(replicas[warning], ", ") + ": " + warning)
	}
}
