package fix

import (
	"slices"
	"time"

	"exchange/internal/localtime"
)

// ZoneSource is an optional interface of a Directory. It supplies the time zone for dates such as
// ExpireDate (432). Without it, dates are in UTC.
type ZoneSource interface {
	// TimeZones returns all time zones that the market has had, with the current one last. The list
	// must not be empty.
	TimeZones() []*time.Location
}

var onlyUTC = []*time.Location{time.UTC}

func timeZones(table InstrumentTable) []*time.Location {
	if source, ok := table.(ZoneSource); ok {
		return source.TimeZones()
	}
	return onlyUTC
}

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
