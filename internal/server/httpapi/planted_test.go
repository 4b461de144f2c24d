//go:build planted

package httpapi

import "testing"

func TestPlantedBugsOfIdentityAreFound(t *testing.T) {
	defer Plant("")
	if Plant("a command for another cluster is carried out"); checkRequestsOfHosts(t) == nil {
		t.Error("not found")
	}
}
