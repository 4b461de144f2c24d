package book

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// The tests in this file check every cell of the two tables in
// docs/reference/book/order-tables.md.

// tableOrder is the order of one table row. The field terms describes a buy in the syntax of the
// test scripts (the type story). It has the placeholders P for the limit price and LIFE for the
// time in force. openIn is a phase in which the order can be open, or "busy" if it can wait only
// while its instrument has unfinished matching.
type tableOrder struct{ terms, openIn string }

var tableOrders = map[string]tableOrder{
	"limit":               {"P LIFE", "continuous"},
	"day order":           {"P", "continuous"},
	"iceberg":             {"P show=2 LIFE", "continuous"},
	"hidden":              {"P hidden LIFE", "continuous"},
	"market":              {"market LIFE", "intraday"},
	"market-to-limit":     {"best LIFE", "intraday"},
	"stop":                {"market stop=104 LIFE", "continuous"},
	"stop-limit":          {"P stop=104 LIFE", "continuous"},
	"trailing stop":       {"market trail=4 LIFE", "continuous"},
	"trailing stop-limit": {"P trail=4 LIFE", "continuous"},
	"post-only":           {"P post LIFE", "continuous"},
	"all-or-none":         {"P aon LIFE", "continuous"},
	"minimum quantity":    {"P min=2 LIFE", "continuous"},
	"immediate-or-cancel": {"P ioc", "busy"},
	"fill-or-kill":        {"P fok", "busy"},
	"budget":              {"market budget=9000 fok", "busy"},
	"on-open":             {"P on-open", "opening"},
	"on-reopen":           {"P on-reopen", "intraday"},
	"on-close":            {"P on-close", "continuous"},
}

// playTable finds the table on that page whose first column has the given heading. It calls the
// function play for each cell, and compares the result with the cell's text.
func playTable(t *testing.T, first string, play func(t *testing.T, o tableOrder, column string) string) {
	page, err := os.ReadFile("../docs/reference/book/order-tables.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(page), "\n| "+first+" | ")
	table, _, _ = strings.Cut(table, "\n\n")
	lines := strings.Split(table, "\n")
	cells := func(line string) []string { return strings.Split(strings.Trim(line, "| "), " | ") }
	if len(lines)-2 != len(tableOrders) {
		t.Fatalf("the table %q has %d rows, and there are %d kinds of order", first, len(lines)-2, len(tableOrders))
	}
	for _, line := range lines[2:] {
		row := cells(line)
		for i, column := range cells(lines[0]) {
			if got := play(t, tableOrders[row[0]], column); got != row[i+1] {
				t.Errorf("%s, %s: the page says %q, and the book does %q", row[0], column, row[i+1], got)
			}
		}
	}
}

// cell is the market for testing one table cell. After newCell, it has one trade at 100. Session A
// enters the order under test, named x, and the method other enters orders of session B.
type cell struct {
	*story
	ids    int
	events []Event // the events of order x
}

func newCell(t *testing.T) *cell {
	c := &cell{story: venueStory(t, 64)}
	c.trade(100)
	return c
}

func (c *cell) do(lines ...string) (all []Event) {
	all = c.say(lines...)
	for _, e := range all {
		if e.ClientID == name("x") {
			c.events = append(c.events, e)
		}
	}
	return all
}

func (c *cell) other(terms string) {
	c.ids++
	c.do(fmt.Sprintf("B enter o%d %s", c.ids, terms))
}

func (c *cell) trade(price int) {
	c.other(fmt.Sprint("sell 2@", price))
	c.other(fmt.Sprint("buy 2@", price))
}

func (c *cell) enter(o tableOrder, price int, life string) {
	c.do("A enter x buy 10@" + strings.NewReplacer("P", fmt.Sprint(price), "LIFE", life).Replace(o.terms))
}

// finish applies the lines of a test script, and then Ticks until the market has no unfinished
// work.
func (c *cell) finish(lines ...string) {
	for c.do(lines...); c.m.Unfinished() != 0; {
		c.do("tick")
	}
}

func (c *cell) had(kind EventKind) bool {
	return slices.ContainsFunc(c.events, func(e Event) bool { return e.Kind == kind })
}

func (c *cell) order() (RestingOrder, bool) { return c.m.OrderByClientID(1, new(name("x"))) }

func TestNewOrdersInEachPhase(t *testing.T) {
	playTable(t, "new order", func(t *testing.T, o tableOrder, phase string) string {
		c, price := newCell(t), 101
		switch word, _, _ := strings.Cut(phase, " "); word {
		case "volatility":
			c.do("rules ABC dynamic_corridor=1000")
			c.trade(120)
			c.do("B mass-cancel all session")
			if is := c.m.PhaseStatus(1).Phase; is != PhaseVolatilityCall {
				t.Fatalf("the phase is %v", is)
			}
		case "halted":
			c.do("halt ABC")
		default:
			c.do("phase ABC " + word)
		}
		if strings.Contains(o.terms, "post") {
			price = 99
		}
		c.other("sell 10@101 gtc")
		c.enter(o, price, "gtc")
		if c.had(Rejected) {
			return "no"
		} else if c.had(Filled) {
			return "trades"
		}
		if phase == "closing call" {
			c.do("phase ABC closed")
		} else {
			c.do("phase ABC continuous")
		}
		if c.had(Filled) {
			return "auction"
		}
		if _, open := c.order(); !open {
			return "ends"
		} else {
			c.do("phase ABC closing", "phase ABC closed")
			if c.had(Filled) {
				return "close"
			}
		}
		return "waits"
	})
}

// opened returns a market in which the order o is open or waits for its turn, under the name x.
func opened(t *testing.T, o tableOrder, life string) *cell {
	c, price := newCell(t), 96
	switch {
	case o.openIn == "busy":
		c.other("sell 10@102")
		c.other("sell 30@100 show=1")
		c.m.work = work{workSizes: workSizes{command: 1, saved: 1, fill: 1, atOnce: 9, retry: endless}}
		c.other("buy 30@100")
		price = 102
	case strings.Contains(o.terms, "min="):
		c.other("sell 2@96")
	default:
		c.do("phase ABC " + o.openIn)
	}
	c.enter(o, price, life)
	if _, open := c.order(); !open && (o.openIn != "busy" || len(c.events) != 0) {
		t.Fatalf("%s is neither open nor waiting: %v", o.terms, c.events)
	}
	return c
}

// fate applies the lines of a test script, and finishes all work. It returns "ends" if the order
// under test was cancelled or rejected, and otherwise "stays".
func (c *cell) fate(lines ...string) string {
	c.finish(lines...)
	if c.had(Cancelled) || c.had(Rejected) {
		return "ends"
	}
	return "stays"
}

func (c *cell) newDay() string {
	for c.m.FeedSession() != "DAY2" {
		c.finish("new-day DAY2")
	}
	return c.fate()
}

func TestOpenOrdersInEachEvent(t *testing.T) {
	playTable(t, "open order", func(t *testing.T, o tableOrder, event string) string {
		c, call := opened(t, o, "gtc"), "phase ABC intraday"
		inCall := c.m.PhaseStatus(1).Phase.IsCall()
		switch event {
		case "halt":
			return c.fate("halt ABC")
		case "call phase":
			if inCall {
				call = "phase ABC closing"
			}
			return c.fate(call)
		case "auction":
			if !inCall {
				c.do(call)
			}
			c.trade(100)
			return c.fate("phase ABC continuous")
		case "close":
			c.do("phase ABC closing")
			c.trade(100)
			return c.fate("phase ABC closed")
		case "price band":
			return meetCorridor(t, o)
		case "expiry":
			return expire(t, o)
		case "disconnect":
			return c.fate("A disconnect", "A cancel-session")
		case "new day":
			return c.newDay()
		case "new tick":
			misfit := opened(t, o, "gtc")
			c.do("put instrument ABC lot=1 tick=2")
			misfit.do("put instrument ABC lot=1 tick=7")
			if fits, other := c.newDay(), misfit.newDay(); fits == other {
				return fits
			} else if fits == "stays" {
				return "if it fits"
			}
		case "trade cancel":
			return c.cancelWrongTrade(!inCall && o.openIn != "busy")
		}
		return "nothing known"
	})
}

func (c *cell) cancelWrongTrade(canTrade bool) string {
	before, _ := c.order()
	if canTrade {
		c.trade(98)
	}
	moved, _ := c.order()
	if events := c.do(fmt.Sprint("cancel-trade ", c.m.LastMatch())); events[len(events)-1].Kind != RecordDone {
		return "is refused"
	}
	if after, _ := c.order(); after != before {
		return "changes"
	} else if moved != before {
		return "goes back"
	}
	return c.fate()
}

func expire(t *testing.T, o tableOrder) string {
	const at = 5 * second
	if strings.Contains(o.terms, "LIFE") {
		return opened(t, o, fmt.Sprint("gtd=", at)).fate(fmt.Sprint("at ", at))
	}
	c := newCell(t)
	with := c.command(strings.Fields("A enter x buy 10@" + strings.Replace(o.terms, "P", "96", 1)))
	with.Expire = at
	if c.apply(with)[0].Reason == UnsupportedOrder {
		return "-"
	}
	return "can expire"
}

func meetCorridor(t *testing.T, o tableOrder) string {
	c := newCell(t)
	c.do("rules ABC dynamic_corridor=1000")
	// An auction-only order never matches on entry. So a trade between two other orders has to hit
	// the price band here.
	if strings.Contains(o.terms, " on-") {
		c.do("phase ABC " + o.openIn)
		c.enter(o, 96, "")
		c.trade(130)
		return c.fate()
	}
	c.other("sell 20@130")
	c.enter(o, 130, "gtc")
	if strings.Contains(o.terms, "stop") || strings.Contains(o.terms, "trail") {
		c.trade(104)
	}
	switch fate, call := c.fate(), c.m.PhaseStatus(1).Phase == PhaseVolatilityCall; {
	case c.had(Rejected):
		return "no"
	case fate == "ends" && !call:
		return "ends, no call"
	case fate == "ends" || !call:
		return fate
	}
	c.do("phase ABC continuous")
	if c.had(Filled) && c.events[len(c.events)-1].Code == IntradayCross {
		return "joins"
	}
	return "takes no part"
}
