package market

import (
	"strings"
	"testing"

	"exchange/internal/cluster"
	"exchange/internal/config"
)

func TestABackstopIsTooLargeToAffordUnlessItsInstrumentLimitsIt(t *testing.T) {
	const ranked = "[demo]\nranking = 'USD'\n"
	for _, c := range []struct {
		demo, instrument string
		units            int64
	}{
		{"", "lot = 1", 0},
		{ranked, "lot = 1", 999_999},
		{ranked, "lot = 100", 999_900},
		{ranked, "lot = '0.0001'", 4_294_967_295},
		{ranked, "lot = '0.00000001'\nreference_price = '60000'", 4_294_967_295},
		{ranked, "lot = '0.05'", 99_999_900},
		{ranked, "lot = 1\nreference_price = '0.50'", 40_000_000},
		{ranked + "[[firms]]\nname = 'T'\ncount = 10\nfunds = {USD = 50_000_000}\n", "lot = 1", 20_000_000},
		{ranked, "lot = 10\nmax_qty = 5005", 5000},
		{ranked, "lot = 1\nmax_value = 1_202_600", 10_000},
	} {
		f, err := load(t, c.demo+"[[flows]]\nsymbol = 'ABC'\n[[instruments]]\nsymbol = 'ABC'\ntick = '0.01'\n"+c.instrument)
		if err != nil {
			t.Fatal(err)
		}
		if got := f.Flows[0].backstop; got != c.units {
			t.Errorf("%+v: the backstop has %d units", c, got)
		}
	}
}

func TestTheSeedInTheSamplesCommentIsNoSecret(t *testing.T) {
	text, _ := Sample("class")
	f, err := load(t, strings.Replace(string(text), "# seed =", "seed =", 1))
	if err != nil {
		t.Fatal(err)
	}
	if warnings := f.NetworkWarnings(); len(warnings) != 1 || !strings.Contains(warnings[0], "everybody knows") {
		t.Errorf("the warnings are %q", warnings)
	}
}

func TestReplicasKnowTheDemosOwnFirms(t *testing.T) {
	for _, name := range []string{PageFirm, cluster.PlayerFirm, counterpartyFirm, traderFirm + "12"} {
		if !config.DemoFirm.MatchString(name) {
			t.Errorf("%s is not among them", name)
		}
	}
}
