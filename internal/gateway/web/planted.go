//go:build planted

package web

var plantedBug string

// Plant switches a bug on, to show that a drill finds it. Call it before a gateway is made.
func Plant(bug string) { plantedBug = bug }

func planted(bug string) bool { return bug == plantedBug }
