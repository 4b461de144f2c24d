package fix

import (
	"strings"
	"testing"
	"time"
)

// Each case begins with the orders x and y, whose OrderIDs are 1 and 2. A request is above the rate
// unless it follows a wait. A repeated MsgType within the rate takes the fast path (pattern.go).
func TestACancelEndsItsOwnOrderAfterAReplaceAboveTheRate(t *testing.T) {
	for steps, want := range map[string]string{
		"move y x; cancel c y":                               "150=4|37=2",
		"reduce y x; cancel c y":                             "150=4|37=2",
		"wait; move y x; cancel c y":                         "150=4|37=2",
		"move y x; move z y; cancel c z":                     "150=4|37=2",
		"wait; move z y; move y x; cancel c y":               "150=4|37=2",
		"move z x; move z y; cancel c z":                     "150=4|37=2",
		"move z x; wait; bid z; cancel c z":                  "150=4|37=3",
		"move z x; wait; move z y; cancel c z":               "150=4|37=2",
		"cancel b none; move z x; wait; cancel c z":          "150=4|37=1",
		"move z n; wait; bid n; cancel c z":                  "35=9|37=NONE",
		"move z x; cancel b x; cancel c z":                   "35=9|37=1",
		"move z x; cancel b x; day; wait; bid x; cancel c z": "35=9|37=NONE",
		"reduce z x; day; wait; bid x; cancel c z":           "150=4|37=1",
		"reduce z x; day; move n x; wait; bid x; cancel c n": "35=9|37=NONE",
		"reduce z x; day; move n z; wait; bid x; cancel c n": "150=4|37=1",
		"reduce z x; day; move x y; cancel c x":              "150=4|37=2",
	} {
		t.Run(steps, func(t *testing.T) {
			d := newDays(t)
			v := d.logon(owner, 1).bid("x")
			v.acceptor.session.MessagesPerSecond, v.acceptor.session.MessageBurst = 1, 1
			v.bid("y")
			for step := range strings.SplitSeq(steps, "; ") {
				v.read()
				v.takeStep(strings.Fields(step))
			}
			v.gets(want)
		})
	}
}

// takeStep plays a verb, which may be followed by a ClOrdID and an OrigClOrdID.
func (v *visit) takeStep(words []string) {
	ids := func() string { return "11=" + words[1] + "|41=" + words[2] + "|55=ABC|54=1|60=<now>" }
	switch words[0] {
	case "wait":
		v.d.wait(2 * time.Second)
	case "day":
		v.d.newDay(0)
	case "bid":
		v.bid(words[1])
	case "move":
		v.send("G", ids(), "38=10|40=2|44=11")
	case "reduce":
		v.send("G", ids(), "38=5|40=2|44=10")
	case "cancel":
		v.send("F", ids())
	default:
		v.d.t.Fatalf("unknown step %q", words)
	}
}

func TestAFloodOfCancelsHasABoundAndSparesTheMassCancel(t *testing.T) {
	a := &Acceptor{session: SessionConfig{MessagesPerSecond: 10}}
	passes := func(msgType string) bool {
		var m Message
		m.salvage([]byte(strings.ReplaceAll("8=FIX.4.4|9=5|35="+msgType+"|10=000|", "|", "\x01")))
		return a.mayLowerRisk(1, &inbound{m: &m})
	}
	passed := 0
	for passed < 20_000 && passes("F") {
		passed++
	}
	if passed != 10_600 || !passes("q") || passes("D") {
		t.Errorf("%d cancels pass, want 10,600, and then a mass cancel but no order", passed)
	}
}
