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

func TestATypedReferencePriceHoldsAtOnce(t *testing.T) {
	s := traded(t)
	for _, step := range []struct {
		more, says string
		reference  int64
	}{
		{"", "1 change made", 500}, {"", "nothing to change", 500}, {"trade", "", 1000},
		{"&dry_run=true", "reference_price 10.00 -> 5.00", 1000}, {"", "1 change made", 500},
	} {
		said := ""
		if step.more == "trade" {
			s.enter("CLIENT2>EXCHANGE", "ABC", book.Sell, 1000, 1)
		} else {
			said = s.ask("instrument/change?symbol=ABC&reference_price=5"+step.more, nil)
		}
		if got := s.r.Bands(1).Reference; got != step.reference || !strings.Contains(said, step.says) {
			t.Errorf("%+v: the reference is %d: %s", step, got, said)
		}
	}
}

func TestTypedSettingsThatMeanSomethingElse(t *testing.T) {
	s := traded(t)
	for request, says := range map[string]string{
		"schedule/change?time_zone=Local":                 "another zone on each host",
		"schedule/change?time_zone=localtime":             "another zone on each host",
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
