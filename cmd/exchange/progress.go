package main

import (
	"fmt"
	"os"
	"time"

	"github.com/schollz/progressbar/v3"
)

// progressEvery is how often a line tells of progress where there is no terminal for a bar.
const progressEvery = 5 * time.Second

// progress shows how far long work is, on standard error: a bar on a terminal, otherwise a line now
// and then.
func progress(what string, total int) func(done int) {
	if onTerminal(os.Stderr) {
		bar := progressbar.NewOptions(total, progressbar.OptionSetWriter(os.Stderr), progressbar.OptionSetDescription(what), progressbar.OptionClearOnFinish())
		return func(done int) { _ = bar.Set(done) }
	}
	last := time.Now()
	return func(done int) {
		if now := time.Now(); now.Sub(last) >= progressEvery || done == total {
			last = now
			fmt.Fprintf(os.Stderr, "%s: %d of %d\n", what, done, total)
		}
	}
}

// aboveProgress writes a line that stays, where progress may have its bar.
func aboveProgress(line string) {
	if onTerminal(os.Stderr) {
		line = "\r\x1b[K" + line
	}
	onStandardError(line)
}
