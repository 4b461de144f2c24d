package records

import (
	"fmt"
	"time"

	"exchange/book"
	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/internal/state"
)

// Journal is an open journal, or a view of one.
type Journal interface {
	First() consensus.Position
	Last() consensus.Position
	Snapshots() []journal.Snapshot
	Segments() ([]journal.SegmentInfo, error)
	Read(after uint64) (*journal.Reader, error)
}

// stretch is what a journal or a part has of one day. The entries that change the day belong to
// both days.
type stretch struct {
	Session string    `json:"session"`
	Began   time.Time `json:"began,omitzero"`
	First   uint64    `json:"first_entry"`
	Last    uint64    `json:"last_entry"`
	Until   time.Time `json:"until,omitzero"` // time of the entry Last
	// Begins says that the day begins at First, Ends that it ends at Last.
	Begins  bool    `json:"begins,omitempty"`
	Ends    bool    `json:"ends,omitempty"`
	SetBack setBack `json:"set_back,omitzero"`
}

// setBack sums up how an operator has taken the market's time back. The zero value: none has.
type setBack struct {
	// Entry is the last one that did, and To the earliest time that was set. From is the latest
	// time that was left.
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

// journalDay is a stretch of a journal, with the newest base before it.
type journalDay struct {
	stretch
	base *base
}

// daysOf divides a journal into days, from the first of its bases up to the entry last. Two bases
// of the same day have no change of day between them, so only few entries are read. After an error
// the days are still returned: one that begins in the unread entries begins at its first base.
func daysOf(j Journal, bases []*base, last uint64) (days []journalDay, err error) {
	for i, b := range bases {
		if b.at.Index > last {
			break
		}
		if n := len(days); n > 1 && days[n-2].Session == b.session { // the day's orders are still ending
			days = days[:n-1]
			days[n-2].Ends = false
		}
		if i == 0 || days[len(days)-1].Session != b.session {
			days = append(days, journalDay{stretch{Session: b.session, Began: b.began, First: b.at.Index + 1, Begins: b.at.Index == 0}, b})
		}
		day := &days[len(days)-1]
		day.Last, day.Until = b.at.Index, b.time
		until := last
		if i+1 < len(bases) && bases[i+1].at.Index <= last {
			next := bases[i+1]
			until = next.at.Index
			if next.session == b.session && next.began.Equal(b.began) && b.at.Index > 0 {
				continue
			}
		}
		var unread error
		days, unread = scanDays(j, days, b, until)
		if unread != nil {
			err = unread
		}
	}
	return days, err
}

// scanDays continues the days with the entries behind a base. It looks only at the commands that
// name a session. Where exactly a day ends, among several such commands, only a replay can tell.
func scanDays(j Journal, days []journalDay, from *base, last uint64) ([]journalDay, error) {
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
			commands, err = state.AppendCommands(commands[:0], state.Payload(entry.Payload))
		}
		if err != nil {
			return days, fmt.Errorf("after entry %d: %w", r.Position().Index, err)
		}
		index := entry.After.Index
		days[len(days)-1].Last = index
		for i := range commands {
			c, day := &commands[i], &days[len(days)-1]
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
			}
			if c.Kind != book.NewDay || day.Session == "" {
				continue
			}
			if session := c.ClientID.Text(); session != day.Session {
				day.Ends = true
				next := stretch{Session: session, Began: day.Until, First: index, Last: index, Until: day.Until, Begins: true}
				days = append(days, journalDay{next, from})
			} else if len(days) > known { // the command comes again while many orders end
				before := &days[len(days)-2]
				before.Last, before.Until, day.Began = index, day.Until, day.Until
			}
		}
	}
	return days, nil
}
