//go:build planted

package httpapi

var plantedBug string

// Plant puts a bug in, as server.Plant does.
func Plant(bug string) { plantedBug = bug }

func planted(bug string) bool { return bug == plantedBug }
