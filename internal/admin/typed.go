package admin

import (
	"fmt"
	"regexp"
	"time"
)

var oneDigitHour = regexp.MustCompile(`^\d:`)

// checkTyped refuses settings that files may still have, and that most likely mean something else.
func checkTyped(settings map[string]string) error {
	var before time.Time
	for _, key := range []string{"opening_call", "continuous", "closing_call", "close"} {
		at, err := time.Parse("15:04", settings[key])
		if err != nil {
			continue
		}
		if afternoon := at.Add(12 * time.Hour); oneDigitHour.MatchString(settings[key]) &&
			!before.IsZero() && at.Before(before) && !afternoon.Before(before) {
			return fmt.Errorf("%s %s would be on the next date; write %s for the afternoon, or %s for the night",
				key, settings[key], afternoon.Format("15:04"), at.Format("15:04"))
		}
		before = at
	}
	return nil
}
