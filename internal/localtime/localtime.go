// Package localtime finds the moment of a local date and time, also where summer time changes.
// time.Date leaves that case open.
package localtime

import "time"

// In returns the moment at which the clocks of a zone show the date and time that local has in UTC.
// If they show it twice, it returns the first. If they skip it, it returns the moment at which they
// would have shown it without the change.
func In(local time.Time, zone *time.Location) time.Time {
	offset := func(t time.Time) time.Duration {
		_, seconds := t.In(zone).Zone()
		return time.Duration(seconds) * time.Second
	}
	before, after := offset(local.Add(-24*time.Hour)), offset(local.Add(24*time.Hour))
	if offset(local.Add(-before)) != before && offset(local.Add(-after)) == after {
		return local.Add(-after)
	}
	return local.Add(-before)
}

// Of returns the date and time that the clocks of a zone show at a moment, as a time in UTC.
func Of(moment time.Time, zone *time.Location) time.Time {
	_, offset := moment.In(zone).Zone()
	return moment.UTC().Add(time.Duration(offset) * time.Second)
}
