package fix

import (
	"strings"
	"testing"
)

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
