package bench

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestALongLoadHasFiguresForEveryTenSeconds(t *testing.T) {
	var shown []string
	line := newTimeline(30*time.Second, func(what string) { shown = append(shown, what) })
	for ns := range int64(100) {
		line.record(9*time.Second, 1+ns)
	}
	line.record(20*time.Second, 700)
	line.record(31*time.Second, 900)
	want := []Window{{0, 50, 99, 100, 100}, {From: 10}, {20, 700, 900, 900, 2}}
	if got := line.end(); !slices.Equal(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
	var text strings.Builder
	(&Report{Floors: []Figure{{Name: "raw_tcp", Windows: want}}}).Print(&text)
	if len(shown) != 3 || !strings.Contains(text.String(), strings.Join(shown, "\n")) {
		t.Errorf("the progress was %q, and the report is:\n%s", shown, &text)
	}
}
