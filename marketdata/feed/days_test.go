package feed

import (
	"testing"
	"time"
)

// TestDatesSurviveSilenceAndTransfer stores three messages on a Friday, one on the next Tuesday and
// one on Wednesday. Tuesday's message has a later time of day than Friday's, so the times alone do
// not show that the date has changed.
func TestDatesSurviveSilenceAndTransfer(t *testing.T) {
	friday := time.Date(2028, 3, 3, 0, 0, 0, 0, time.UTC)
	sent := []time.Time{friday.Add(9 * time.Hour), friday.Add(10 * time.Hour), friday.Add(11 * time.Hour), friday.Add((4*24 + 12) * time.Hour), friday.Add((5*24 + 1) * time.Hour)}
	s := NewStore(0)
	if _, known := s.Midnight(1); known {
		t.Error("an empty store has a date")
	}
	for i, at := range sent {
		s.AppendAt(uint64(i+1), at.UnixNano(), messageOf(uint64(i+1)))
	}
	s.Publish()
	check := func(name string, s *Store, from uint64) {
		t.Helper()
		for n := from; n <= uint64(len(sent)); n++ {
			if midnight, known := s.Midnight(n); !known || midnight != sent[n-1].Truncate(24*time.Hour).UnixNano() {
				t.Errorf("%s: message %d was sent on the day of %v (%v), want %v", name, n, time.Unix(0, midnight).UTC(), known, sent[n-1])
			}
		}
	}
	check("written", s, 1)
	check("cloned", s.Clone(), 1)
	loaded, behind, adopted := NewStore(0), NewStore(0), NewStore(0)
	if _, err := loaded.Load(exported(t, s)); err != nil {
		t.Fatal(err)
	}
	check("loaded", loaded, 1)
	tail := s.Export().From(3)
	if _, err := behind.Load(written(t, &tail)); err != nil {
		t.Fatal(err)
	}
	check("loaded from message 3 on", behind, 3)
	if err := adopted.Replace(loaded); err != nil {
		t.Fatal(err)
	}
	adopted.AppendAt(6, sent[4].Add(time.Hour).UnixNano(), messageOf(6))
	check("taken over", adopted, 1)
	if n := len(*adopted.days.Load()); n != 3 {
		t.Errorf("%d days are kept for messages of three", n)
	}
}

// The dates of the feed's messages jump two days ahead, fall back, and then advance by one day.
// Each message must keep its date when another store loads the feed in two pieces, wherever the
// first piece ends.
func TestDatesThatFallSurviveATransfer(t *testing.T) {
	const monday = 20_000 * nanosPerDay
	dates := []int64{monday, monday + 2*nanosPerDay, monday, monday, monday + nanosPerDay}
	for cut := range dates {
		sender, receiver := NewStore(0), NewStore(0)
		for i, midnight := range dates {
			number := uint64(i + 1)
			sender.AppendAt(number, midnight+int64(time.Hour), messageOf(number))
			if i != cut && i != len(dates)-1 {
				continue
			}
			piece := sender.Export().From(receiver.Next())
			if _, err := receiver.Load(written(t, &piece)); err != nil {
				t.Fatal(err)
			}
		}
		for i, want := range dates {
			if got, _ := receiver.Midnight(uint64(i + 1)); got != want {
				t.Errorf("first piece of %d messages: message %d has the date %d, want %d", cut+1, i+1, got, want)
			}
		}
	}
}

// The store must keep and export the dates of dropped messages, because readers of the archive need
// those dates.
func TestDatesOfDroppedMessagesStay(t *testing.T) {
	s := NewStore(0)
	const days = 40
	for n := uint64(1); n <= days*chunkMessages/8; n++ {
		s.AppendAt(n, int64(n-1)/(chunkMessages/8)*nanosPerDay+1e18/nanosPerDay*nanosPerDay, messageOf(n))
	}
	s.Publish()
	loaded := NewStore(0)
	if _, err := loaded.Load(exported(t, s)); err != nil {
		t.Fatal(err)
	}
	for day := range int64(days) {
		if midnight, _ := loaded.Midnight(uint64(day*chunkMessages/8 + 1)); midnight != day*nanosPerDay+1e18/nanosPerDay*nanosPerDay {
			t.Errorf("day %d begins at %d", day, midnight)
		}
	}
}
