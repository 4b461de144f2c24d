package fix

import (
	"slices"
	"time"

	"exchange/internal/localtime"
)

// endOfDate returns the time at which a date ends in a time zone. date counts days since
// 1970-01-01, and the result is in ns since the Unix epoch.
func endOfDate(date int64, zone *time.Location) int64 {
	return localtime.In(time.Unix((date+1)*secondsPerDay, 0), zone).UnixNano()
}

// dateEndingAt returns the date that ends exactly at the time ns, if there is one. It also tries
// the market's earlier time zones, because an order may be older than the last change of zone.
func dateEndingAt(ns int64, zones []*time.Location) (date int64, found bool) {
	for _, zone := range slices.Backward(zones) {
		last := time.Unix(0, ns-1).In(zone)
		_, offset := last.Zone()
		date = (last.Unix() + int64(offset)) / secondsPerDay
		if endOfDate(date, zone) == ns {
			return date, true
		}
	}
	return 0, false
}
