package publish

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
)

// linePosition is the file that says how far this replica has sent the feed over MoldUDP64. It has
// the feed session, and the feed number of the next message to send. The publisher writes the file
// while it runs, and the replica reads it at its next start. The file is never synced, so a crash
// of the host may lose it. The publisher may then skip messages, which receivers get from the other
// replicas' MoldUDP64 streams or from the request servers.
//
// The saved feed number is never ahead of the publisher. But the publisher may have skipped earlier
// messages, for example because no receiver was listening.
type linePosition struct {
	file    *os.File
	session string
	number  uint64 // the feed number that was last read or written, or 0 if it is unknown
}

// openLinePosition opens the position file, and reads it. The position is unknown if the file is
// empty or belongs to another feed session.
func openLinePosition(path, session string) (*linePosition, error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR|syscall.O_NOFOLLOW, 0o600)
	if err != nil {
		return nil, fmt.Errorf("save the position of the MoldUDP64 line: %w; set another dir", err)
	}
	p := &linePosition{file: f, session: session}
	if text, err := os.ReadFile(path); err == nil {
		if fields := strings.Fields(string(text)); len(fields) == 2 && fields[0] == session {
			p.number, _ = strconv.ParseUint(fields[1], 10, 64)
		}
	}
	return p, nil
}

// note saves the feed number if it has changed. The text has a fixed length, so each write replaces
// the previous text completely.
func (p *linePosition) note(number uint64) {
	if number == p.number {
		return
	}
	p.number = number
	// If the write fails, the file keeps an earlier position, and a restart only repeats more
	// messages.
	_, _ = p.file.WriteAt(fmt.Appendf(nil, "%-10s %020d\n", p.session, number), 0)
}

func (p *linePosition) close() {
	if p != nil {
		p.file.Close()
	}
}
