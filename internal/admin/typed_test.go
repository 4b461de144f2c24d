package admin

import (
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/reference"
)

// traded is a story with one trade of ABC at 10.00, and one good-till order left.
func traded(t *testing.T) *story {
	s := &story{t: t, r: emptyMarket(book.KnownBehaviour())}
	if _, err := Follow(s.r, reference.File{Replica: 1, Data: reference.OfConfig(new(config.Default()))}); err != nil {
		t.Fatal(err)
	}
	s.step("open", nil)
	s.order("CLIENT1>EXCHANGE", "ABC", book.Buy, 1000, 5)
	s.enter("CLIENT2>EXCHANGE", "ABC", book.Sell, 1000, 1)
	return s
}

func TestTypedSettingsThatMeanSomethingElse(t *testing.T) {
	s := traded(t)
	for request, says := range map[string]string{
		"calendar/add?name=A&continuous=9:30&close=4:00":  "write 16:00 for the afternoon, or 04:00",
		"calendar/add?name=B&continuous=9:30&close=04:00": "1 change made",
		"calendar/add?name=C&continuous=18:00&close=3:00": "1 change made",
		"operator/add?name=ann&role=&password=secret12":   "the role is empty",
		"operator/add?name=bob":                           "role viewer",
		"session/add?name=NEW1&participant=FIRM1":         "password, shown only now",
		"phase?symbol=ABC&phase=closing-call":             "ABC: closing call",
	} {
		if said := s.ask(request, nil); !strings.Contains(said, says) {
			t.Errorf("%s: %s", request, said)
		}
	}
}

func TestCommandsAndFilesRefuseTheSameZones(t *testing.T) {
	for zone, says := range map[string]string{
		"Local": "another zone on each host", "EST": "America/New_York", "MST": "America/Denver",
		"HST": "Pacific/Honolulu", "GMT": "Europe/London", "Europe//Berlin": "use a name like",
		"Factory": "use a name like", "CET": "1 change made", "America/Phoenix": "1 change made",
	} {
		s := traded(t)
		s.texts = map[string]string{"day": "[day]\nbegins_at = '22:00'\ntime_zone = '" + zone + "'\n"}
		for _, said := range []string{s.ask("schedule/change?time_zone="+zone, nil), s.ask("apply?yes=true", []string{"day"})} {
			if !strings.Contains(said, says) {
				t.Errorf("%s: %s", zone, said)
			}
		}
	}
}

func TestAMarketKeepsAZoneThatIsRefused(t *testing.T) {
	s := traded(t)
	s.texts = map[string]string{}
	if _, err := s.r.Decide([]book.Record{config.Day{TimeZone: "EST"}.Schedule()}); err != nil {
		t.Fatal(err)
	}
	s.ask("export", nil)
	if said := s.ask("apply", []string{"export"}); !strings.Contains(said, "nothing to change") {
		t.Error(said)
	}
	for _, request := range []string{"begins_at=22:00", "time_zone=America/New_York"} {
		if said := s.ask("schedule/change?"+request, nil); !strings.Contains(said, "1 change made") {
			t.Errorf("%s: %s", request, said)
		}
	}
}
