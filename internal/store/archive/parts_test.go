package archive

import (
	"cmp"
	"maps"
	"slices"
	"testing"
)

func TestPartsExpireAndMakeRoomAsOneStream(t *testing.T) {
	dir, most := t.TempDir(), int64(1<<20)
	var sources []Source
	a := New(Options{Dir: dir, Sources: func() []Source { return sources }, ExpiredParts: func() uint64 { return 15 },
		MaxBytes: func() int64 { return most }, Warn: func(error) {}})
	for name, size := range map[string]int{"feed": 1500, PartName(14): 900, PartName(15): 900, PartName(16): 1000} {
		sources = append(sources, newMemory(name))
		if err := cmp.Or(a.files(name).write(0, []entry{{length: uint32(size)}}, make([]byte, size)), a.log.flush()); err != nil {
			t.Fatal(err)
		}
	}
	for _, want := range [][]string{{PartName(15), PartName(16), "feed"}, {PartName(16), "feed"}, {PartName(16)}} {
		a.makeRoom()
		left := sizes(dir)
		maps.DeleteFunc(left, func(_ string, size int64) bool { return size == 0 })
		if got := slices.Sorted(maps.Keys(left)); !slices.Equal(got, want) {
			t.Fatalf("%q are left, want %q", got, want)
		}
		most = sum(left) - 1
	}
}
