package health

import "fmt"

// printLimits names the limits that are nearly reached.
func printLimits(out *report, s Survey) {
	leader := s.Status(s.Leader)
	if leader == nil {
		return
	}
	for _, u := range leader.Limits {
		switch {
		case !u.IsNear():
		case u.Participant == "":
			out.warn(fmt.Sprintf("warning: %d of at most %d %s are used; see docs/reference/limits.md",
				u.Used, u.Most, u.Name))
		default:
			out.warn(fmt.Sprintf("warning: %s has used %d of %d, its %s; at that limit, its orders are rejected. "+
				"See the remedies in docs/reference/limits.md", u.Participant, u.Used, u.Most, u.Name))
		}
	}
}
