package simulate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"exchange/book"
	trader "exchange/internal/client"
)

// The witness. Every acknowledgement carries the place in the log that its request took, so the
// order in which requests are said to have taken effect is known and need not be searched for: it
// is enough to see that it agrees with real time (a request whose answer was heard before another
// was sent comes before it), and that the model, given the requests in that order, tells the
// clients what they have heard.

// operation is a request of a client, and when it was sent and answered.
type operation struct {
	client   int
	kind     byte // FIX MsgType: D, F, G
	id, orig book.ClientID
	// the id that the order was entered under: every id of an order leads to it all day
	order            book.ClientID
	symbol           string
	side             book.Side
	tif              book.TimeInForce
	price, qty       int64
	called, returned int64 // virtual ns; returned 0: not answered
	index            uint64
	position         int // of its answer among the command's events
	answers          int
	// requeues: a replacement always loses the order's place, as over OUCH.
	requeues bool
	// halted: it was executed while its instrument was halted.
	halted bool
	// void: the request had no effect and gets no answer.
	void bool
	// abandoned: the client has given the request up with a reset. It may still learn the answer.
	abandoned bool
	// sentAt is the time of day of its making. sent: it went out at once, after so many resets of
	// the session's sequence numbers.
	sentAt int64
	sent   bool
	// stale: it went out over a connection from before the last of those resets.
	stale  bool
	resets int
	day    int // on which it was executed
}

// answeredBy tells whether an execution type answers the request. An order that ends by itself does
// so under the id of the request that it was last changed by.
func (o *operation) answeredBy(h *clientReport) bool {
	switch h.exec {
	case '0', '8':
		return o.kind == 'D'
	case '4':
		return o.kind == 'F'
	case '5':
		return o.kind == 'G'
	}
	return h.exec == 'R' && o.kind != 'D'
}

func (o *operation) text() string {
	return fmt.Sprintf("%c %s (%s) %s side %d tif %d %d@%d", o.kind, trader.Text(o.id), trader.Text(o.orig), o.symbol, o.side, o.tif, o.qty, o.price)
}

// clientReport is what a client received about one of its orders: exec is ExecType, R for a refused
// cancel or replacement.
type clientReport struct {
	index      uint64
	session    int
	id, orig   book.ClientID
	order      uint64
	exec       byte
	price, qty int64
	cum, left  int64
	answer     bool // to a request, and not a consequence of one
}

func (h *clientReport) text() string {
	return fmt.Sprintf("command %d: C%d %s: %c %d@%d, %d filled, %d open", h.index, h.session-1, trader.Text(h.id), h.exec, h.qty, h.price, h.cum, h.left)
}

// same tells whether a client was told what the model says. A cancelled or refused order's numbers
// are compared as far as a report has them.
func (h *clientReport) same(m *clientReport) bool {
	if h.session != m.session || h.id != m.id || h.exec != m.exec {
		return false
	}
	if h.exec == '8' || h.exec == 'R' {
		return true
	}
	return h.cum == m.cum && h.left == m.left && (h.exec != 'F' || h.price == m.price && h.qty == m.qty)
}

// witness checks all that the clients asked and heard; the error says what does not agree. canceled
// are the sessions whose orders the exchange cancelled, by the command, days the changes of day,
// and pieces how many orders end at a time.
func witness(operations []operation, reports []clientReport, canceled map[uint64]int, days []dayChange, pieces int) error {
	slices.SortStableFunc(operations, func(a, b operation) int {
		return cmp.Or(cmp.Compare(a.index, b.index), cmp.Compare(a.position, b.position))
	})
	if err := realTime(operations); err != nil {
		return err
	}
	slices.SortStableFunc(reports, func(a, b clientReport) int {
		return cmp.Or(cmp.Compare(a.index, b.index), cmp.Compare(a.session, b.session))
	})
	m := newModel()
	var expected []clientReport
	for len(reports) > 0 || len(operations) > 0 {
		index := ^uint64(0)
		if len(reports) > 0 {
			index = reports[0].index
		}
		if len(operations) > 0 {
			index = min(index, operations[0].index)
		}
		n := 0
		for n < len(reports) && reports[n].index == index {
			n++
		}
		expected = expected[:0]
		what := "the exchange's own command"
		for _, at := range slices.Sorted(maps.Keys(canceled)) {
			if at <= index {
				m.condemn(canceled[at])
				delete(canceled, at)
			}
		}
		var err error
		if days, err = m.followDays(days, index); err != nil {
			return err
		}
		switch {
		case len(operations) > 0 && operations[0].index == index:
			what = operations[0].text()
			answered := 1
			for answered < len(operations) && operations[answered].index == index {
				answered++
			}
			if answered > 1 && !m.hasCondemned() {
				return fmt.Errorf("command %d answered two requests: %s and %s", index, what, operations[1].text())
			}
			if m.waitsForCancels(&operations[0]) {
				expected = m.cancelSome(reports[:n], pieces, expected)
			}
			expected = m.applyInTurn(operations[:answered], expected)
			operations = operations[answered:]
			if m.closed { // each command may end a piece while the market is closed
				expected = m.cancelSome(reports[:n], pieces, expected)
			}
		case m.closed: // also an OUCH request that only ends its own order
			expected = m.cancelSome(reports[:n], pieces+1, expected)
		default:
			expected = m.cancelSome(reports[:n], pieces, expected)
		}
		slices.SortStableFunc(expected, func(a, b clientReport) int { return cmp.Compare(a.session, b.session) })
		if err := agree(index, what, reports[:n], expected); err != nil {
			return err
		}
		reports = reports[n:]
	}
	if _, err := m.followDays(days, ^uint64(0)); err != nil {
		return err
	}
	for _, r := range m.resting {
		if r.condemned {
			return fmt.Errorf("the orders of C%d were to be cancelled, and %s was not", r.owner.session-1, trader.Text(r.owner.id))
		}
	}
	return nil
}

// realTime checks the order of operations, which are sorted by index, against the times at which
// they were sent and answered.
func realTime(operations []operation) error {
	latest := 0
	for k := range operations {
		o, before := &operations[k], &operations[latest]
		if o.returned < before.called {
			return fmt.Errorf("%s was command %d and answered at %d ns; %s, sent later, at %d ns, was command %d", o.text(), o.index, o.returned,
				before.text(), before.called, before.index)
		}
		if o.called > before.called {
			latest = k
		}
	}
	return nil
}

func agree(index uint64, what string, reports, expected []clientReport) error {
	for k := range max(len(reports), len(expected)) {
		switch {
		case k >= len(reports):
			return fmt.Errorf("command %d, %s: nobody received %s", index, what, expected[k].text())
		case k >= len(expected):
			return fmt.Errorf("command %d, %s: by the rules nobody should have received %s", index, what, reports[k].text())
		case !reports[k].same(&expected[k]):
			return fmt.Errorf("command %d, %s: received %s, expected %s", index, what, reports[k].text(), expected[k].text())
		}
	}
	return nil
}
