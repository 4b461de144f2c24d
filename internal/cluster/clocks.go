package cluster

import (
	"math"

	"exchange/internal/replicaapi"
)

// clockReadings is how often a replica is asked for its time. The first request may have to
// connect, and any other may be delayed.
const clockReadings = 5

// ClockOffsets returns, for each replica, what must be added to a time of its host's monotonic
// clock to get one of Monotonic. Each host counts from its own boot.
func (a *Attached) ClockOffsets() (map[int]int64, error) {
	offsets := map[int]int64{}
	for id, address := range a.Addresses {
		bounds := offsetBounds{math.MinInt64, math.MaxInt64}
		for range clockReadings {
			asked := Monotonic()
			status, err := a.API.Ask(address, false)
			if err != nil {
				return nil, err
			}
			bounds.narrow(asked, status)
		}
		offsets[id] = bounds.estimate()
	}
	return offsets, nil
}

// offsetBounds are the least and the most that the offset of a replica's clock can be.
type offsetBounds struct{ least, most int64 }

// narrow uses the fact that the replica has read its clock between the request and the answer.
func (b *offsetBounds) narrow(asked int64, status *replicaapi.Status) {
	b.least = max(b.least, asked-status.MonoNow)
	b.most = min(b.most, status.ClockOffset())
}

// estimate is wrong by at most half of the fastest round trip. It is exact for a replica that has
// this host's clock.
func (b offsetBounds) estimate() int64 {
	if b.least <= 0 && 0 <= b.most {
		return 0
	}
	return b.least + (b.most-b.least)/2
}
