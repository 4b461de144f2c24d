//go:build planted

package datadir

import (
	"testing"

	"exchange/internal/planted"
)

func TestPlantedBugIsFound(t *testing.T) {
	defer planted.Plant("")
	planted.Plant("dir counts from the working directory")
	if len(lostData(t)) == 0 {
		t.Error("not found")
	}
}
