//go:build planted

package server

import (
	"exchange/internal/server/httpapi"
	"exchange/internal/server/leader"
	"exchange/internal/server/peers"
	"exchange/internal/server/publish"
	"exchange/internal/state"
)

// Bugs put in on purpose, to see that the tests of this package and the simulations find them. Only
// a build with the tag planted has them, and only the one that is planted at the moment.

var plantedBug string

// Plant puts a bug in and takes the one before out; "" leaves none. Nothing of this package may run
// meanwhile.
func Plant(bug string) {
	plantedBug = bug
	peers.Plant(bug)
	httpapi.Plant(bug)
	publish.Plant(bug)
	leader.Plant(bug)
	state.Plant(bug)
}

// planted tells whether a bug is in.
func planted(bug string) bool { return bug == plantedBug }
