package records

import (
	"fmt"
	"time"

	"exchange/book"
	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/internal/state"
)

// Journal has the methods for reading a journal. Both *journal.Journal and *journal.View implement
// it.
type Journal interface {
	First() consensus.Position
	Last() consensus.Position
	Snapshots() []journal.Snapshot
	Segments() ([]journal.SegmentInfo, error)
	Read(after uint64) (*journal.Reader, error)
}

// A dayRange describes the consecutive entries of one trading day that a journal or a part
// contains. The entries that change the day belong to both the old and the new day.
type dayRange struct {
	Session string    `json:"session"`
	Began   time.Time `json:"began,omitzero"`
	First   uint64    `json:"first_entry"`
	Last    uint64    `json:"last_entry"`
	// Until is the time of the last entry in the range.
	Until time.Time `json:"until,omitzero"`
	// Begins is true if the day begins with the entry First. Ends is true if the day ends with the
	// entry Last.
	Begins  bool    `json:"begins,omitempty"`
	Ends    bool    `json:"ends,omitempty"`
	SetBack setBack `json:"set_back,omitzero"`
}

// A setBack summarizes the commands with which an operator has set the market's time back. It is
// zero if there was no such command.
type setBack struct {
	// Entry is the index of the last entry that set the time back. From is the latest time before
	// any such entry, and To is the earliest time that was set.
	Entry uint64    `json:"entry"`
	From  time.Time `json:"from"`
	To    time.Time `json:"to"`
}

func (s *setBack) add(other setBack) {
	if other.From.After(s.From) {
		s.From = other.From
	}
	if s.Entry == 0 || other.Entry != 0 && other.To.Before(s.To) {
		s.To = other.To
	}
	s.Entry = max(s.Entry, other.Entry)
}

// A journalDay describes a journal's entries of one day, with the newest snapshot before them.
type journalDay struct {
	dayRange
	base *base
}

// daysOf divides a journal into days, from the first given snapshot up to the index last. It skips
// the entries between two snapshots of the same day, so it reads only a few entries. It returns the
// days even after a read error. A day whose start could not be read then begins at its first
// snapshot.
func daysOf(j Journal, bases []*base, last uint64) (days []journalDay, err error) {
	for i, b := range bases {
		if b.at.Index > last {
			break
		}
		if n := len(days); n > 1 && days[n-2].Session == b.session {
			// This snapshot was taken during the change of day, while the old day's orders were
			// still expiring.
			days = days[:n-1]
			days[n-2].Ends = false
		}
		if i == 0 || days[len(days)-1].Session != b.session {
			days = append(days, journalDay{dayRange{Session: b.session, Began: b.began, First: b.at.Index + 1, Begins: b.at.Index == 0}, b})
		}
		day := &days[len(days)-1]
		day.Last, day.Until = b.at.Index, b.time
		until := last
		var next *base
		if i+1 < len(bases) && bases[i+1].at.Index <= last {
			next = bases[i+1]
			until = next.at.Index
			if next.session == b.session && next.began.Equal(b.began) && b.at.Index > 0 {
				continue
			}
		}
		var unread error
		days, unread = scanDays(j, days, b, next, until)
		if unread != nil {
			err = unread
		}
	}
	return days, err
}

// scanDays reads the entries from a snapshot up to the index last, and extends the list of days
// with them. It finds a change of day by the NewDay commands, without executing them. If a change
// takes several such commands, only a replay can tell which of them ends the day. The snapshot next
// is the one at last, or nil. scanDays stops early when a market's first day turns out to be the
// day of that snapshot.
func scanDays(j Journal, days []journalDay, from, next *base, last uint64) ([]journalDay, error) {
	if from.at.Index >= last {
		return days, nil
	}
	r, err := j.Read(from.at.Index)
	if err != nil {
		return days, err
	}
	defer r.Close()
	var commands []book.Command
	for known := len(days); r.Position().Index < last; {
		entry, err := r.Next()
		if err == nil {
			commands, err = state.AppendSharing(commands[:0], state.Payload(entry.Payload))
		}
		if err != nil {
			return days, fmt.Errorf("after entry %d: %w", r.Position().Index, err)
		}
		index := entry.After.Index
		days[len(days)-1].Last = index
		for i := range commands {
			c, day := &commands[i], &days[len(days)-1]
			if i > 0 && c.Time == commands[i-1].Time && (c.Kind == book.Enter || c.Kind == book.Cancel) {
				continue // most commands are orders, which tell nothing but their time
			}
			switch at := timeOf(c.Time); {
			case at.After(day.Until):
				day.Until = at
			case book.SetsTime(c):
				day.SetBack.add(setBack{Entry: index, From: day.Until, To: at})
				day.Until = at
			}
			if day.Began.IsZero() || day.Began.After(day.Until) {
				day.Began = day.Until
			}
			if c.Kind == book.RaiseBehaviour && day.Session == "" {
				day.Session = c.ClientID.Text()
				if next != nil && next.session == day.Session && next.began.Equal(day.Until) {
					return days, nil
				}
			}
			if c.Kind != book.NewDay || day.Session == "" {
				continue
			}
			if session := c.ClientID.Text(); session != day.Session {
				day.Ends = true
				begun := dayRange{Session: session, Began: day.Until, First: index, Last: index, Until: day.Until, Begins: true}
				days = append(days, journalDay{begun, from})
			} else if len(days) > known {
				// The leader repeats NewDay until all orders of the old day have expired.
				before := &days[len(days)-2]
				before.Last, before.Until, day.Began = index, day.Until, day.Until
			}
		}
	}
	return days, nil
}
