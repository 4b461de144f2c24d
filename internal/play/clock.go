package play

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

const day = 24 * time.Hour

// fileClock turns a vendor's timestamps into the time since the midnight before the first one.
type fileClock struct {
	midnight time.Time
}

func (c *fileClock) since(t time.Time) time.Duration {
	if c.midnight.IsZero() {
		c.midnight = time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, t.Location())
	}
	return t.Sub(c.midnight)
}

// timestamp reads a count of units since 1970, or a date and time as ISO 8601 or pandas write it. A
// time without an offset is in UTC.
func (t *table) timestamp(r *record, column int, unit time.Duration) (time.Time, error) {
	text, perSecond := r.at(column), int64(time.Second/unit)
	count, err := strconv.ParseInt(text, 10, 64)
	if err == nil && count >= 0 {
		return time.Unix(count/perSecond, count%perSecond*int64(unit)).UTC(), nil
	}
	iso := strings.Replace(text, " ", "T", 1)
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05"} {
		at, err := time.ParseInLocation(layout, iso, time.UTC)
		if err == nil {
			return at, nil
		}
	}
	return time.Time{}, fmt.Errorf("%s %q is neither a whole number nor a time like 2024-05-08T13:30:00.25Z",
		t.names[column], text)
}
