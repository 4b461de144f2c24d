package config

import (
	"strings"
	"testing"
)

func TestWrongCalendarsAndLimitsHaveTheirLines(t *testing.T) {
	_, _, err := ReadReference("file", []byte(`participants = ['F']
participant_limits.G = {max_position = 1}
participant_limits.F.max_open_value = '0.00001'
participant_limits.F.max_positon = 1
[[calendars]]
name = 'K'
continuous = '9 am'
close = '17:00'
[[instruments]]
symbol = 'ABC'
tick = '0.01'
calendar = 'L'
collar = 0.05
max_quty = 5
`))
	for _, want := range []string{
		`line 2: participant_limits: "G" is not among the participants`, `line 3: participant_limits.F: max_open_value "0.00001": write at most 4 decimals`,
		"did you mean max_position", `line 7: calendar K: continuous "9 am"`, `line 12: instrument ABC: there is no calendar "L"`,
		`line 13: instrument ABC: collar "0.05": write it like '2.5%'`, "did you mean max_qty",
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q in %v", want, err)
		}
	}
}

func TestANewDayWhileACalendarIsOpen(t *testing.T) {
	night := Calendar{Name: "K", OpeningCall: "18:00", Continuous: "18:05", Close: "06:00"}
	for beginsAt, warns := range map[string]bool{"": false, "18:00": false, "18:01": true, "03:00": true, "06:00": false, "12:00": false} {
		if got := night.Warning(Day{BeginsAt: beginsAt}); (got != "") != warns {
			t.Errorf("days begin at %q: %q", beginsAt, got)
		}
	}
}
