//go:build planted

package datadir

import "testing"

func TestPlantedBugIsFound(t *testing.T) {
	defer Plant("")
	if Plant("dir counts from the working directory"); len(lostData(t)) == 0 {
		t.Error("not found")
	}
}
