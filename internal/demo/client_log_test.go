package demo

import "testing"

func TestOnlyTheFirstRemovalOfDisposableRecordsIsPrinted(t *testing.T) {
	l, printed := &clientLog{demo: new(Demo)}, 0
	l.demo.options.Notice = func(string) { printed++ }
	for i, c := range []struct {
		message    string
		disposable bool
		want       int
	}{
		{"FIX in", true, 0},
		{"daily records are removed", false, 0},
		{"daily records are removed", true, 1},
		{"daily records are removed", true, 1},
	} {
		l.noteRemoval(&clientLine{Message: c.message}, c.disposable)
		if printed != c.want {
			t.Fatalf("%d notices after line %d, want %d", printed, i, c.want)
		}
	}
}
