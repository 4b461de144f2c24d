package share

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"exchange/book"
)

const (
	start = int64(time.Hour)
	// fillOrKill has the steps of an order with the most fills.
	fillOrKill = 128 * book.MaxFillsAtOnce
)

// contend lets the costly firms send a fill-or-kill order whenever they may, for a minute. If
// quietFirm is not 0, that firm sends a request each millisecond. It returns each firm's orders.
func contend(costly []uint16, quietFirm uint16) map[uint16]int {
	var a Accounts
	orders := map[uint16]int{}
	for now := start; now < start+int64(time.Minute); now += int64(time.Millisecond) {
		a.Review(now)
		if quietFirm != 0 {
			a.Requested(quietFirm)
		}
		for _, firm := range costly {
			if !a.IsOverdrawn(firm) {
				a.Requested(firm)
				a.Spend(now, firm, fillOrKill)
				orders[firm]++
			}
		}
	}
	return orders
}

func TestAFirmThatIsAloneNeverWaits(t *testing.T) {
	if orders := contend([]uint16{1}, 0); orders[1] != 60_000 {
		t.Errorf("it has sent %d orders in 60,000 turns", orders[1])
	}
}

func TestCostlyFirmsDivideOneShare(t *testing.T) {
	const share = 60_000_000 / fillOrKill
	for _, costly := range [][]uint16{{1}, {1, 2}, {1, 2, 3, 4, 5}} {
		orders := contend(costly, 9)
		for _, firm := range costly {
			if fair := share / len(costly); orders[firm] < fair || orders[firm] > fair+4 {
				t.Errorf("of %d firms, firm %d has sent %d orders; its share is %d", len(costly), firm, orders[firm], fair)
			}
		}
	}
}

func TestAWaitEnds(t *testing.T) {
	for _, othersTrade := range []bool{true, false} {
		var a Accounts
		a.Review(start)
		a.Requested(9)
		a.Spend(start, 1, 1000*fillOrKill)
		now, want := start, aloneAfter+int64(time.Millisecond)
		for ; a.IsOverdrawn(1); a.Review(now) {
			now += int64(time.Millisecond)
			if othersTrade {
				a.Requested(9)
				want = longestWait
			}
		}
		if now-start != want {
			t.Errorf("others trade: %v; the firm waits for %v", othersTrade, time.Duration(now-start))
		}
		a.Review(now + mostSaved)
		if a.Active() {
			t.Error("the account is kept although it is full")
		}
	}
}

// listInbox is an Inbox in which the sessions 10 to 19 belong to firm 1, and so on.
type listInbox struct {
	commands []book.Command
	held     map[uint16]bool
}

func (l *listInbox) Take(c *book.Command) bool {
	if len(l.commands) == 0 {
		return false
	}
	*c, l.commands = l.commands[0], l.commands[1:]
	return true
}
func (l *listInbox) Firm(session uint16) uint16      { return session / 10 }
func (l *listInbox) Left(session uint16) bool        { return session == 16 }
func (l *listInbox) Hold(session uint16, holds bool) { l.held[session] = holds }

// overdrawnQueue returns a queue at which firm 1 is overdrawn. The commands get the numbers 1, 2, …
func overdrawnQueue(most int, commands ...book.Command) (*Queue, *listInbox) {
	for i := range commands {
		commands[i].InSeq = uint64(i + 1)
	}
	a, inbox := new(Accounts), &listInbox{commands, map[uint16]bool{}}
	a.Review(start)
	a.Requested(2)
	a.Spend(start, 1, 3*fillOrKill)
	undelivered := map[uint16]int{19: fewRepeats + 1}
	return NewQueue(inbox, a, func(session uint16) int { return undelivered[session] }, most), inbox
}

func takeAll(q *Queue) (numbers []uint64) {
	for c := new(book.Command); q.Take(c); {
		numbers = append(numbers, c.InSeq)
	}
	return numbers
}

func TestOnlyOrdersAndWhatFollowsThemWait(t *testing.T) {
	q, inbox := overdrawnQueue(100,
		book.Command{Session: 10, Kind: book.Cancel},
		book.Command{Session: 10, Kind: book.Enter},
		book.Command{Session: 10, Kind: book.Cancel},
		book.Command{Session: 11, Kind: book.MassCancel},
		book.Command{Session: 12, Kind: book.Enter, Protocol: book.Web},
		book.Command{Session: 12, Kind: book.Cancel, Protocol: book.Web},
		book.Command{Session: 13, Kind: book.Replace},
		book.Command{Session: 20, Kind: book.Enter},
		book.Command{Kind: book.Tick})
	if got := takeAll(q); !slices.Equal(got, []uint64{1, 4, 6, 8, 9}) || q.Ready() {
		t.Errorf("the commands %v pass", got)
	}
	if got := fmt.Sprint(inbox.held); got != "map[]" {
		t.Errorf("the inbox holds %s", got)
	}
	q.accounts.Review(start + longestWait)
	if got := takeAll(q); !slices.Equal(got, []uint64{2, 5, 7, 3}) || q.Holds() {
		t.Errorf("the commands %v follow", got)
	}
	if got := fmt.Sprint(inbox.held); got != "map[10:false 12:false 13:false]" {
		t.Errorf("the inbox still holds %s", got)
	}
}

func TestOnlyALogonWithManyRepeatsWaits(t *testing.T) {
	q, _ := overdrawnQueue(100,
		book.Command{Session: 18, Kind: book.Logon},
		book.Command{Session: 19, Kind: book.SessionMessage},
		book.Command{Session: 19, Kind: book.Logon})
	if got := takeAll(q); !slices.Equal(got, []uint64{1, 2}) {
		t.Errorf("the commands %v pass", got)
	}
}

// Only one order passes at a time, or a firm that keeps sending would have no limit.
func TestASessionWaitsNoLongerThanItCan(t *testing.T) {
	q, _ := overdrawnQueue(100,
		book.Command{Session: 16, Kind: book.Enter},
		book.Command{Session: 17, Kind: book.Enter},
		book.Command{Session: 17, Kind: book.Enter},
		book.Command{Session: 19, Kind: book.Logon})
	for i, after := range []int64{0, longestOrderWait, 2 * longestOrderWait, longestWait} {
		for now := q.accounts.now; now <= start+after; now += int64(time.Second / 10) {
			q.accounts.Review(now)
			q.accounts.Requested(2)
			q.accounts.Spend(now, 1, fillOrKill)
		}
		if got := takeAll(q); !slices.Equal(got, []uint64{uint64(i + 1)}) {
			t.Errorf("after %v, the commands %v pass", time.Duration(after), got)
		}
	}
}

func TestTheEndOfAConnectionLetsItsOrdersPass(t *testing.T) {
	for _, end := range []book.Command{{Kind: book.Disconnect}, {Kind: book.SessionMessage, Code: book.MsgLogout}, {Kind: book.Logon}} {
		end.Session = 10
		q, _ := overdrawnQueue(100, book.Command{Session: 10, Kind: book.Enter}, book.Command{Session: 10, Kind: book.MassCancel}, end)
		if got := takeAll(q); !slices.Equal(got, []uint64{1, 2, 3}) {
			t.Errorf("with a command of kind %v, the commands %v pass", end.Kind, got)
		}
	}
}

func TestOnlyALongBacklogStopsTheConnection(t *testing.T) {
	for orders, want := range map[int]bool{readAtMost - 1: false, readAtMost: true} {
		q, inbox := overdrawnQueue(2*readAtMost, slices.Repeat([]book.Command{{Session: 10, Kind: book.Enter}}, orders)...)
		takeAll(q)
		if inbox.held[10] != want {
			t.Errorf("with %d orders, the inbox holds the session: %v", orders, !want)
		}
	}
}

func TestAFirmSpendsItsSavingsAtTheFullRate(t *testing.T) {
	var a Accounts
	a.Review(start)
	a.Requested(9)
	a.Spend(start, 1, 3*fillOrKill)
	a.Spend(start, 2, 900_000)
	if !a.IsOverdrawn(1) || a.IsOverdrawn(2) {
		t.Errorf("the firms %v are overdrawn", a.Overdrawn())
	}
}

func TestAFullQueueKeepsEachSessionsOrder(t *testing.T) {
	q, inbox := overdrawnQueue(1,
		book.Command{Session: 10, Kind: book.Enter},
		book.Command{Session: 11, Kind: book.Enter},
		book.Command{Session: 10, Kind: book.Enter})
	if got := takeAll(q); !slices.Equal(got, []uint64{2}) {
		t.Errorf("the commands %v pass", got)
	}
	q.Drop()
	if q.Holds() || inbox.held[10] {
		t.Error("Drop leaves the session held")
	}
}

// The market reports an order's work only after the commit. A backlog that passed at once would be
// in the log by then, however costly it is.
func TestWaitingOrdersDoNotPassAtOnce(t *testing.T) {
	q, _ := overdrawnQueue(2000, slices.Repeat([]book.Command{{Session: 10, Kind: book.Enter}}, 1000)...)
	passed, most := 0, 0
	for now := start; now < start+int64(700*time.Millisecond); now += int64(100 * time.Microsecond) {
		q.accounts.Review(now)
		q.accounts.Requested(2)
		count := len(takeAll(q))
		passed += count
		most = max(most, count)
	}
	if passed != 1000 || most != 7 {
		t.Errorf("%d orders have passed, and up to %d in 100 µs", passed, most)
	}
}
