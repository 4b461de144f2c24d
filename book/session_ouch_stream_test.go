package book

import (
	"fmt"
	"testing"
)

// Each OUCH account's SoupBinTCP session is named after the day of that account's last reset, also
// after a restore.
func TestEachStreamHasItsName(t *testing.T) {
	m := openNumbered()
	m.Apply(&Command{Kind: RaiseBehaviour, Code: secondDayBehaviour}, nil)
	for _, r := range []Record{Schedule{TimeZone: "UTC", Reset: ResetNever}, ResetRule{"S0", ResetDaily}} {
		if why := decide(t, m, 1, r); why != NoReason {
			t.Fatal(why)
		}
	}
	for day, c := range []struct {
		code, flags byte
		want        string
	}{{ScheduledDay, 0, "DAY0 and "}, {0, ResetNumbers, "DAY1 and DAY1"}, {ScheduledDay, 0, "DAY2 and DAY1"}, {0, 0, "DAY2 and DAY1"}} {
		m.Apply(&Command{Kind: NewDay, ClientID: name(fmt.Sprint("DAY", day)), Code: c.code, Flags: c.flags}, nil)
		m = restored(t, numberedLimits, m)
		if m.Stream(1)+" and "+m.Stream(2) != c.want {
			t.Errorf("day %d: the streams are %q and %q, want %s", day, m.Stream(1), m.Stream(2), c.want)
		}
	}
}
