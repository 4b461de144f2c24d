package server

import (
	"slices"
	"testing"

	"exchange/internal/replicaapi"
	"exchange/internal/store/archive"
)

func TestLastCopiesAreWhatAllOthersLack(t *testing.T) {
	gaps := func(state archive.State, ends ...uint64) (all []archive.Gap) {
		for pair := range slices.Chunk(ends, 2) {
			all = append(all, archive.Gap{Stream: "feed", First: pair[0], Last: pair[1], State: state})
		}
		return all
	}
	const fetching, gone = archive.Fetching, archive.Gone
	for name, c := range map[string]struct {
		own                 *replicaapi.ArchiveGaps
		first, second, want []archive.Gap
	}{
		"one has all":     {nil, gaps(fetching, 1, 90), nil, nil},
		"each has a part": {nil, gaps(fetching, 1, 40), gaps(fetching, 41, 90), nil},
		"both lack some":  {nil, gaps(fetching, 1, 90), gaps(fetching, 11, 20, 81, 99), gaps(fetching, 11, 20, 81, 90)},
		"lost before":     {nil, gaps(gone, 1, 90), gaps(gone, 1, 90), nil},
		"the leaver lacks a part": {&replicaapi.ArchiveGaps{Gaps: gaps(gone, 1, 30)},
			gaps(fetching, 1, 90), gaps(fetching, 1, 90), gaps(fetching, 31, 90)},
	} {
		if got := lastCopies(c.own, [][]archive.Gap{c.first, c.second}); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
