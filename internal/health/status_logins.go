package health

import (
	"fmt"
	"strings"

	"exchange/internal/replicaapi"
)

// printUnfiledLogins names the logins that stay although a file lacks them (Comparison.Unfiled).
// That is no alarm, because a venue may keep its reference data by commands alone.
func printUnfiledLogins(out *report, s Survey) {
	var most replicaapi.ReferenceStatus
	replica := 0
	for id, st := range s.Answers() {
		if st.Reference.Unfiled > most.Unfiled {
			replica, most = id, st.Reference
		}
	}
	if most.Unfiled == 0 {
		return
	}
	names := strings.Join(most.FirstUnfiled, ", ")
	if more := most.Unfiled - len(most.FirstUnfiled); more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}
	fmt.Fprintf(out, "logins that stay valid, although the file of replica %d does not have them: %s\n", replica, names)
}
