package fix

import (
	"slices"
	"time"

	"exchange/internal/localtime"
)

// ZoneSource is what a Directory has besides if ExpireDate (432) is not a date of UTC.
type ZoneSource interface {
	// TimeZones returns the time zones that the market has had, the present one last; at least one.
	TimeZones() []*time.Location
}

var onlyUTC = []*time.Location{time.UTC}

func timeZones(table InstrumentTable) []*time.Location {
	if source, ok := table.(ZoneSource); ok {
		return source.TimeZones()
	}
	return onlyUTC
}

// endOfDate returns when a date ends in a zone. Dates are days since 1970-01-01, times ns since the
// Unix epoch.
func endOfDate(date int64, zone *time.Location) int64 {
	return localtime.In(time.Unix((date+1)*secondsPerDay, 0), zone).UnixNano()
}

// dateEndingAt returns the date that ends at a time. An order may be older than the market's
// present zone, so earlier zones count too.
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
