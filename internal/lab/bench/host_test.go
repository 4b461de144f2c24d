package bench

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

func TestAReportSaysWhenTheHostDisturbedIt(t *testing.T) {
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
		want           string
	}{{0, 0, ""}, {10, 5, ""}, {0, 100, "took 40 % of a processor, and the hypervisor 0 %"}, {60, 0, "the hypervisor 6 %"}} {
		r := Report{Host: read(3+c.stolen, 3+c.others, 500).since(read(3, 3, 0), 10*time.Second)}
		var page strings.Builder
		r.Print(&page)
		text := strings.ReplaceAll(page.String(), "\n", " ")
		if !strings.Contains(text, c.want) || strings.Contains(text, "disturbed") != (c.want != "") {
			t.Errorf("%+v: %+v\n%s", c, r.Host, &page)
		}
	}
	if _, known := readHostTicks(fstest.MapFS{}, self); known {
		t.Error("a system without /proc is known")
	}
}
