package desk

import (
	"fmt"
	"strings"
	"testing"
)

func TestOrdersAsTheyAreTyped(t *testing.T) {
	for line, want := range map[string]string{
		"buy XYZ1 100@10.00":                  "buy XYZ1 100@10.00 tif 0 channel 0",
		" BUY\txyz1 100 @ 10 # 5 @ 11":        "buy xyz1 100@10.00 tif 0 channel 0",
		"sell A@B 1 @10":                      "sell A@B 1@10.00 tif 0 channel 0",
		"sell A#B 1@ Market channel=7":        "sell A#B 1@market tif 0 channel 7",
		"sell ABC 100@market STOP=9.5":        "sell ABC 100@market, stop 9.50",
		"sell ABC 100@9.4 gtc stop=9.5":       "sell ABC 100@9.40, stop 9.50",
		"sell ABC 100@9.4 stop=0":             "sell ABC 100@9.40, stop 0.00", // for the exchange to reject
		"buy ABC 1@market budget=5":           "buy ABC 1@market, budget 5.00",
		"sell #AB 1@1 #ioc":                   "sell #AB 1@1.00 tif 0 channel 0",
		"buy BTC-USD 0.00150 @ 650000":        "buy BTC-USD 0.0015@650000.00 tif 0",
		"buy EUR/USD 1000@1.08341":            "buy EUR/USD 1000@1.08341 tif 0",
		"# buy ABC 1@1":                       "nothing",
		"buy ABC 100 @":                       `price "": a decimal`,
		"buy ABC 100 10":                      `"100": write quantity and price`,
		"buy ABC 1@1 ioc gtc":                 "ioc and gtc exclude each other",
		"buy ABC 1@1 stop=1 stop=2":           "stop=1 and stop=2 exclude each other",
		"buy ABC 1@1 stop":                    `stop price "": a decimal`,
		"buy ABC 1@market budget=5 stop=1":    "a budget has no other price",
		"buy ABC\x0138=5 1@1":                 `"buy ABC\x0138=5 1@1" has a control character`,
		"buy ABC 99999999999999999999@market": `"99999999999999999999@market": write quantity and price`,
	} {
		got := "nothing"
		words, err := split(line)
		if len(words) > 0 {
			var o order
			o, err = parseOrder(words)
			got = fmt.Sprintf("%v tif %d channel %d", o, o.tif, o.channel)
		}
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}
