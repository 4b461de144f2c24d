package main

import (
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"github.com/schollz/progressbar/v3"
)

// progressEvery is how often a line tells of progress where there is no terminal for a bar.
const progressEvery = 5 * time.Second

// barShown is set while an unfinished progress bar is on the terminal.
var barShown atomic.Bool

// progress shows how far long work is, on standard error: a bar on a terminal, otherwise a line now
// and then.
func progress(what string, total int) func(done int) {
	if onTerminal(os.Stderr) {
		bar := progressbar.NewOptions(total, progressbar.OptionSetWriter(os.Stderr), progressbar.OptionSetDescription(what), progressbar.OptionClearOnFinish())
		return func(done int) {
			_ = bar.Set(done)
			barShown.Store(done < total)
		}
	}
	last := time.Now()
	return func(done int) {
		if now := time.Now(); now.Sub(last) >= progressEvery || done == total {
			last = now
			fmt.Fprintf(os.Stderr, "%s: %d of %d\n", what, done, total)
		}
	}
}

// clearProgress removes the bar of unfinished work, so that the next text begins on an empty line.
func clearProgress() {
	if barShown.Swap(false) {
		fmt.Fprint(os.Stderr, "\r\x1b[K")
	}
}

// aboveProgress writes a line that stays, where progress may have its bar.
func aboveProgress(line string) {
	clearProgress()
	onStandardError(line)
}
