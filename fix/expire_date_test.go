package fix

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"exchange/book"
)

type zonedTable struct {
	EmptyDirectory
	zones []*time.Location
}

func (z zonedTable) TimeZones() []*time.Location { return z.zones }

func TestExpireDateIsADateOfTheMarketsZone(t *testing.T) {
	for _, c := range []struct {
		zones        []string
		fields, ends string // ends is the expiry in UTC, or empty if the order is rejected
		date         string // the ExpireDate in the order's reports
	}{
		{[]string{"America/New_York"}, "432=20261201", "2026-12-02 05:00:00", "20261201"},
		{[]string{"America/New_York"}, "432=20260701", "2026-07-02 04:00:00", "20260701"},
		{[]string{"Asia/Tokyo"}, "432=20261201", "2026-12-01 15:00:00", "20261201"},
		{[]string{"America/Santiago"}, "432=20260905", "2026-09-06 04:00:00", "20260905"}, // the clock skips midnight
		{[]string{"America/Santiago"}, "432=20260404", "2026-04-05 04:00:00", "20260404"}, // 23:00 occurs twice
		{[]string{"Pacific/Pago_Pago"}, "432=22620410", "2262-04-11 11:00:00", "22620410"},
		{[]string{"Asia/Tokyo"}, "126=20261202-00:00:00", "2026-12-02 00:00:00", ""},
		{[]string{"Asia/Tokyo"}, "126=20261202-00:00:00|432=20261201", "", ""},
		{[]string{"UTC", "Asia/Tokyo"}, "432=20261201", "2026-12-01 15:00:00", "20261201"},
		{[]string{"UTC", "Asia/Tokyo"}, "126=20261202-00:00:00|432=20261201", "2026-12-02 00:00:00", "20261201"},
	} {
		var table zonedTable
		for _, name := range c.zones {
			zone, err := time.LoadLocation(name)
			if err != nil {
				t.Fatal(err)
			}
			table.zones = append(table.zones, zone)
		}
		var m Message
		m.split([]byte(strings.ReplaceAll(c.fields+"|", "|", "\x01")))
		reader := termsReader{c: new(book.Command), m: &m, market: table}
		reader.expire()
		ends, date := "", ""
		if reader.c.Reason == book.NoReason {
			ends = time.Unix(0, reader.c.Expire).UTC().Format(time.DateTime)
			if days, found := dateEndingAt(reader.c.Expire, table.zones); found {
				date = time.Unix(days*secondsPerDay, 0).UTC().Format("20060102")
			}
		}
		if ends != c.ends || date != c.date {
			t.Errorf("%+v: ends %q, date %q", c, ends, date)
		}
	}
}
