package main

import (
	"strings"
	"testing"
)

func TestTheTableHasEachFiguresBestMedian(t *testing.T) {
	r, e := results{}, &library
	for server, values := range map[string][]float64{"busy": {1.234, 1_234_567, 2e6}, "park": {20, 30, 3e6}} {
		for _, value := range values {
			s := setting{serverKey: "spin", server: server, idle: "yield"}
			r.add(e, p50, s, value)
			r.add(e, throughput("packed"), s, value)
		}
	}
	var got strings.Builder
	r.print(&got, []string{"aeron", "library", "machine"})
	const want = `
| median (range) | aeron | library | machine |
|---|---|---|---|
| latency p50, µs | failed | 30.0 (20.0–3,000,000) | failed |
| orders a second, packed | failed | 1,230,000 (1.23–2,000,000) |  |

| setting | aeron | library | machine |
|---|---|---|---|
| latency p50, µs | failed | spin=park idle=yield | failed |
| orders a second, packed | failed | spin=busy idle=yield |  |
`
	if got.String() != want {
		t.Errorf("got%s\nwant%s", &got, want)
	}
}
