//go:build planted

package httpapi

import (
	"testing"

	"exchange/internal/planted"
)

func TestPlantedBugsOfIdentityAreFound(t *testing.T) {
	defer planted.Plant("")
	planted.Plant("a command for another cluster is carried out")
	if checkRequestsOfHosts(t) == nil {
		t.Error("not found")
	}
}
