package machine

import (
	"fmt"
	"testing"
	"testing/fstest"
	"time"
)

func TestTheTimeOfOtherProgramsIsCounted(t *testing.T) {
	const self = 7
	read := func(stolen, others, own int) hostTicks {
		process := func(flags, ticks int) *fstest.MapFile {
			return &fstest.MapFile{Data: fmt.Appendf(nil, "9 (a) b) S 1 9 9 0 -1 %d 5 5 5 5 %d %[2]d %[2]d %[2]d 20 0", flags, ticks)}
		}
		ticks, known := readHostTicks(fstest.MapFS{
			"stat":   {Data: fmt.Appendf(nil, "cpu  1 2 3 4 5 6 7 %d 0 0\ncpu0 1 2 3 4 5 6 7 8 0 0\n", stolen)},
			"2/stat": process(kernelThread, own), "7/stat": process(0, own), "9/stat": process(0, others),
		}, self)
		if !known {
			t.Fatal("the files are not understood")
		}
		return ticks
	}
	for _, c := range []struct {
		stolen, others int
		want           HostUse
	}{
		{0, 0, HostUse{}}, {10, 5, HostUse{Others: 2, Stolen: 1}},
		{0, 100, HostUse{Others: 40, Disturbed: true}}, {60, 0, HostUse{Stolen: 6, Disturbed: true}},
	} {
		if got := read(3+c.stolen, 3+c.others, 500).since(read(3, 3, 0), 10*time.Second, 5); *got != c.want {
			t.Errorf("%+v: %+v", c, got)
		}
	}
	if _, known := readHostTicks(fstest.MapFS{}, self); known {
		t.Error("a system without /proc is known")
	}
}
