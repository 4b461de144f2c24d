//go:build planted

package server

import (
	"fmt"
	"testing"

	"exchange/internal/planted"
)

// findings is a testing.TB that collects the messages of Errorf instead of failing the test.
type findings struct {
	testing.TB
	all []string
}

func (f *findings) Errorf(format string, args ...any) {
	f.all = append(f.all, fmt.Sprintf(format, args...))
}

func TestPlantedFeedBugsAreFound(t *testing.T) {
	defer planted.Plant("")
	for bug, test := range map[string]func(testing.TB){
		"figures begin anew each day": figuresSpanDays,
		"figures not taken over":      figuresSpanDays,
	} {
		t.Run(bug, func(t *testing.T) {
			planted.Plant(bug)
			found := &findings{TB: t}
			test(found)
			if len(found.all) == 0 {
				t.Fatal("not found")
			}
			t.Log(found.all[0])
		})
	}
}
