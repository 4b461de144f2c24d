package main

import (
	"strings"
	"testing"
)

func TestHolidaysAreReadWhole(t *testing.T) {
	for text, want := range map[string]string{
		"2027-07-04 4th of July":                              "2027-07-04",
		"2027-05-01,1. Mai":                                   "2027-05-01",
		"2027-12-26 - 2nd Christmas Day":                      "2027-12-26",
		"2027-12-26;2. Weihnachtstag":                         "2027-12-26",
		"2027-05-03 Early May bank holiday":                   "2027-05-03",
		"2027-01-01 New Year 2027 # until 13:00 on the 31st":  "2027-01-01",
		"2027-01-01 00:00:00,New Year":                        "2027-01-01",
		"2027-01-01T00:00:00Z\r\n":                            "2027-01-01",
		"id,date,name,closed\n3,2027-03-26,Good Friday,1":     "2027-03-26",
		"date,name,early_close\n2027-03-26,Good Friday,false": "2027-03-26",
		"2027-12-27, 2027-12-28":                              "2027-12-27 2027-12-28",
	} {
		if dates, err := readHolidays(text); strings.Join(dates, " ") != want || err != nil {
			t.Errorf("%q: %v, %v; want %s", text, dates, err, want)
		}
	}
}

func TestHolidaysThatMayMeanSomethingElseAreRefused(t *testing.T) {
	for want, lines := range map[string][]string{
		"line 2 may mean a range or a list": {"2027-12-27 - 28 Christmas", "2027-12-27 – 28", "2027-12-27—28",
			"2027-12-27, 28 Christmas", "2027-12-27;28", "2027-12-27 & 28", "2027-12-27 and 28th", "2027-12-27/28",
			"2027-12-27 28", "2027-12-27..28", "2027-12-27 bis 28. Weihnachten", "2027-12-27 to Dec 28",
			"2027-12-31 - Jan 1", "2027-12-31 - 2nd of January", "2027-12-31,2", "2027-12-27 - 12-28",
			"2027-12-27 Christmas (2 days)", "2027-12-27,Christmas,2", "24 - 2027-12-28", "2027-12-27 - 2027-12-28"},
		"line 2 may mean a day with shorter hours": {"2027-11-26,early close, 13:00", "2027-11-26 13:00",
			"2027-11-26T13:00:00", "2027-11-26 closes at 1 p.m.", "2027-11-26 until 1pm", "2027-11-26,Half-day",
			"2027-11-26,EARLY_CLOSE", "2027-11-26 late opening", "2027-11-26,Thanksgiving,1300",
			"2027-11-26 bis 14.00", "2027-10-11,Columbus Day,open", "2027-11-26,Thanksgiving,TRUE"},
		"line 2: \"Easter\" is not a date": {"Easter"},
	} {
		for _, line := range lines {
			dates, err := readHolidays("date,name,half_day\n" + line)
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%q: %v, %v; want %q", line, dates, err, want)
			}
		}
	}
}
