package book

import "testing"

// A good-till-date order may expire at midnight, when the day ends too. The NewDay command may then
// be the first command after the expiry, and the drop-copy session must still get the report.
func TestAnExpiryIsCopiedInTheCommandThatResets(t *testing.T) {
	s, play := afterResets(t, 3)
	play("session D of=FIRM drop; D logon")
	order := s.command([]string{"A", "enter", "dated", "buy", "10@1000", "gtd=3000000"})
	s.apply(order)
	newDay := s.command([]string{"new-day", "DAY2", "reset"})
	newDay.Time = 3000000
	var reports, copies int
	for _, e := range s.m.Apply(&newDay, nil) {
		if e.Kind == Cancelled && e.Flags&DropCopy != 0 {
			copies++
		} else if e.Kind == Cancelled {
			reports++
		}
	}
	if reports != 1 || copies != 1 {
		t.Errorf("%d reports of the expiry, and %d copies", reports, copies)
	}
}
