package metrics

import (
	"slices"
	"testing"
	"time"
)

// The leader dies after 20 s, and restarts with its counters at 0. The merged samples must have no
// gap and no burst, and must include the latencies of both leaders.
func TestLastHourAcrossAChangeOfLeader(t *testing.T) {
	began := time.Unix(1_800_000_000, 0)
	var first, second LastHour
	for s := range uint64(51) {
		now := totals{at: began.Add(time.Duration(s) * time.Second), orders: 1e6 + 100*s, trades: 7 * s}
		a, b := now, now
		if s <= 20 {
			a.latencies[2] = 10 * s
		} else if s < 40 {
			a = totals{}
		}
		if s > 20 {
			b.latencies[3], b.latencies[7] = 98*(s-20), 2*(s-20)
		}
		first.add(a)
		second.add(b)
	}
	at := began.Unix()
	want := []HourPoint{{at + 10, 100, 7, 25e-6, 25e-6}, {at + 20, 100, 7, 25e-6, 25e-6},
		{at + 30, 100, 7, 50e-6, 1e-3}, {at + 40, 100, 7, 50e-6, 1e-3}, {at + 50, 100, 7, 50e-6, 1e-3}}
	if got := JoinSamples(began.Add(time.Minute), first.Samples(0), second.Samples(0)); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got := JoinSamples(began.Add(time.Hour+45*time.Second), first.Samples(0), second.Samples(0)); !slices.Equal(got, want[4:]) {
		t.Errorf("an hour later: got %v, want %v", got, want[4:])
	}
}

// A follower has the leader's latencies when the leader dies, also those from before its own start.
func TestLatenciesOutlastTheLeader(t *testing.T) {
	began := time.Unix(1_800_000_000, 0)
	var leader, follower LastHour
	requests := 0
	for s := range uint64(36) {
		now := totals{at: began.Add(time.Duration(s) * time.Second), orders: 100 * s}
		measured := now
		measured.latencies[3], measured.latencies[7] = 98*s, 2*s
		leader.add(measured)
		if s < 15 {
			continue
		}
		follower.add(now)
		follower.copyFrom(1, now.at, func(_ int, after int64) []Sample {
			requests++
			return leader.Samples(after)
		})
	}
	at := began.Unix()
	want := []HourPoint{{at + 10, 100, 0, 50e-6, 1e-3}, {at + 20, 100, 0, 50e-6, 1e-3}, {at + 30, 100, 0, 50e-6, 1e-3}}
	if got := JoinSamples(began.Add(time.Minute), follower.Samples(0)); !slices.Equal(got, want) || requests != 3 {
		t.Errorf("after %d requests: got %v, want %v", requests, got, want)
	}
}

func TestLastHourKeepsOneHour(t *testing.T) {
	var h LastHour
	for s := range int64(2 * 3600) {
		h.add(totals{at: time.Unix(1_800_000_000+s, 0)})
	}
	if all := h.Samples(0); len(all) != 360 || all[359].Time != 1_800_007_190 {
		t.Errorf("%d samples, the last one %v", len(all), all[len(all)-1])
	}
}
