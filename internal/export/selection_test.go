package export

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/export/table"
)

func TestSelections(t *testing.T) {
	v := threeDays(t)
	for s, want := range map[Selection]string{
		{}:                                        "4",
		{Day: "today"}:                            "4",
		{Day: "yesterday"}:                        "3",
		{Day: "DAY1"}:                             "1 2",
		{Day: "2021-03-02"}:                       "3",
		{Day: "all", Symbol: "XYZ"}:               "2",
		{Day: "DAY2", Symbol: "XYZ"}:              "",
		{Day: "all", Participant: "FIRM3"}:        "2 3",
		{Day: "2021-03-01", From: "09:30:05"}:     "2",
		{Day: "DAY1", To: "09:30:05"}:             "1",
		{Day: "DAY2", From: "09:00"}:              "3",
		{From: "2021-03-01T14:30:03Z"}:            "2 3 4",
		{To: "2021-03-02 09:30:01.5"}:             "1 2 3",
		{From: "2021-03-02", To: "2021-03-02"}:    "3",
		{Day: "DAY2", From: "03:00", To: "04:00"}: "",
	} {
		got, trades := v.trades(s, "trade_id")
		got = strings.Join(strings.Fields(got), " ")
		if got != want || len(trades.Missing) > 0 {
			t.Errorf("%+v: trades %q, want %q; missing: %q", s, got, want, trades.Missing)
		}
	}
}

func TestWhatIsUnknownIsAnErrorAndNoEmptyTable(t *testing.T) {
	v := threeDays(t)
	for s, want := range map[Selection]string{
		{Symbol: "ABD"}:                        "--symbol ABD: the records have no such symbol",
		{Participant: "NOBODY"}:                "they have FIRM1, FIRM2, FIRM3",
		{Day: "DAY9"}:                          "3 days, from DAY1 (began 2021-03-01T14:30:00Z) to DAY3",
		{Day: "2021-02-30"}:                    "there is no such date",
		{Day: "2021-02-28"}:                    "nothing of that date",
		{Day: "2021-03-04"}:                    "nothing of that date",
		{From: "noon"}:                         "in the market's zone, America/New_York",
		{From: "2021-03-02", To: "2021-03-01"}: "is empty",
		{From: "2999-01-01"}:                   "has not come yet",
		{To: "2020-01-01"}:                     "the day DAY1 begins later",
		{Day: "DAY1", From: "2021-03-03"}:      "the day DAY1 ended at 2021-03-01T17:00:00-05:00",
	} {
		var out bytes.Buffer
		q, err := v.tryQuery(s)
		if err == nil {
			_, err = q.WriteTrades(t.Context(), table.Parquet, &out)
		}
		if err == nil || !strings.Contains(err.Error(), want) || errors.As(err, new(*MissingError)) || out.Len() > 0 {
			t.Errorf("%+v: %d bytes and %v, want %q", s, out.Len(), err, want)
		}
	}
	if _, err := newVenue(t, t.TempDir()).tryQuery(Selection{Day: "yesterday"}); err == nil {
		t.Error("the first day has a yesterday")
	}
}

func TestADateBeginsAlsoWhereItHasNoMidnight(t *testing.T) {
	zone, err := time.LoadLocation("America/Sao_Paulo")
	must(t, err)
	expect(t, StartOf(time.Date(2018, 11, 4, 0, 0, 0, 0, time.UTC), zone).Format(time.RFC3339), "2018-11-04T01:00:00-02:00")
}

func TestAnAnswerNamesWhatItLacks(t *testing.T) {
	v := threeDays(t)
	v.damage("mine")
	got, trades := v.trades(Selection{Day: AllDays}, "trade_id")
	expect(t, got, "1\n3\n4")
	if len(trades.Missing) != 1 || !strings.Contains(trades.Missing[0], "is damaged") {
		t.Errorf("missing: %q", trades.Missing)
	}
	_, trades = v.trades(Selection{Day: "DAY3"}, "")
	if len(trades.Missing) > 0 {
		t.Errorf("a whole day lacks %q", trades.Missing)
	}
}

func TestAReplicaThatIsBehindLacksThePresentOnly(t *testing.T) {
	v := threeDays(t)
	source := v.source()
	source.Applied, source.FeedSession = v.at.Index+5, "DAY3"
	all, err := Open(source)
	must(t, err)
	for day, lacks := range map[string]int{"today": 1, "yesterday": 0} {
		q, err := all.Query(t.Context(), Selection{Day: day})
		must(t, err)
		trades, err := q.WriteTrades(t.Context(), table.CSV, new(bytes.Buffer))
		must(t, err)
		if len(trades.Missing) != lacks {
			t.Errorf("%s lacks %q", day, trades.Missing)
		}
	}
}

func TestAReplicaThatMissedAChangeOfDayHasNoYesterday(t *testing.T) {
	v := threeDays(t)
	source := v.source()
	source.Applied, source.FeedSession = v.at.Index+5, "DAY4"
	all, err := Open(source)
	must(t, err)
	for _, day := range []string{"", "today", "yesterday", "DAY4"} {
		_, err := all.Query(t.Context(), Selection{Day: day})
		if !errors.As(err, new(*MissingError)) || !strings.Contains(err.Error(), "stopped or behind") {
			t.Errorf("--day %s: %v", day, err)
		}
	}
	_, err = all.Query(t.Context(), Selection{Day: "DAY2"})
	must(t, err)
}

// The first trade is later than the end of its day, and the second is earlier than the first day.
func TestRowsAreFoundByTheirTimesAfterTheTimeWasSetBack(t *testing.T) {
	v := newVenue(t, t.TempDir())
	trade := func(id string) {
		v.send(alice, order(name(id), book.Buy, abc, 100, 2000, book.Day))
		v.send(bob, order(name(id), book.Sell, abc, 100, 2000, book.Day))
	}
	setBack := func(days int) {
		v.now = v.now.AddDate(0, 0, -days)
		v.decide(book.SetTime())
	}
	v.now = v.now.AddDate(0, 0, 5)
	trade("late")
	setBack(5)
	v.newDay("DAY2")
	setBack(10)
	trade("early")
	for s, want := range map[Selection]string{{Day: "DAY1", From: "2021-03-05"}: "1", {To: "2021-02-25"}: "2"} {
		got, _ := v.trades(s, "trade_id")
		expect(t, got, want)
	}
}
