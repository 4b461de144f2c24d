package replica

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"exchange/consensus/replica/epoch"
	"exchange/internal/planted"
)

// A journal that was cut short, or set back to a copy from the same run, looks like one after a
// power cut. So Config.Dir notes how far the journal was synced. That file is not synced itself: it
// is a lower bound, and without it only the other members can tell.

// markEvery is the least time between two notes while the replica runs.
const markEvery = time.Second

// markOf is the text of the file. Within one epoch a journal only grows.
func markOf(cluster string, in epoch.Epoch, index uint64) string {
	return fmt.Sprintf("%s %020d\n%020d %020d\n", cluster, index, in.Founded, in.Memory())
}

// mark notes how far the journal is synced. Only one goroutine at a time calls it.
func (s *storage) mark() {
	in, counts, index := s.record().Begun, s.counts.Load(), s.journal.Stored()
	text := markOf(s.r.cfg.Cluster, in, index)
	if !counts || text == s.marked {
		return
	}
	if f, err := os.OpenFile(s.r.cfg.path("stored"), os.O_CREATE|os.O_WRONLY|syscall.O_NOFOLLOW, 0o600); err == nil {
		if _, err := f.WriteString(text); err == nil {
			s.marked = text
		}
		f.Close()
	}
}

// endsBeforeMark tells whether the journal lacks entries that it has had. One that accepted the
// base of the next epoch may have been replaced for that.
func (s *storage) endsBeforeMark() bool {
	text, _ := os.ReadFile(s.r.cfg.path("stored"))
	cluster, record, index := s.r.cfg.Cluster, &s.file.Record, uint64(0)
	_, _ = fmt.Sscan(strings.TrimLeft(strings.TrimPrefix(string(text), cluster), " 0"), &index)
	return string(text) == markOf(cluster, record.Begun, index) && s.at.Index < index && record.Accepted == 0 &&
		!planted.Bug("a journal that was cut short counts")
}
