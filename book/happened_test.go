package book

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"testing"
)

// happened counts the cases that random commands have produced in the simple reference model of the
// market (type naive). A case that never occurs has not been tested. A nil *happened counts
// nothing.
type happened struct {
	times  map[string]int
	trades [len(traits)][len(traits)]int // indexed by the traits of the incoming and the resting order
	orders [len(traits)]int
}

// traits names the properties that an order can have. The order types and the times in force come
// first, in the order of their constants.
var traits = [...]string{
	"limit", "market", "stop", "stop-limit", "trailing stop", "trailing stop-limit", "market-to-limit", "budget",
	"day", "immediate-or-cancel", "fill-or-kill", "good-till-cancel", "good-till-date",
	"post-only", "slide", "all-or-none", "hidden", "iceberg", "minimum quantity",
	"cancel newest", "cancel oldest", "cancel both", "decrement",
}

const (
	traitTIF       = 8
	traitCondition = 13
	traitIceberg   = 17
	traitSelfTrade = 19
)

func (o *naiveOrder) traits() uint32 {
	set := uint32(1)<<o.Type | 1<<(traitTIF+o.TIF) | uint32(o.Conditions)<<traitCondition
	if o.Display != 0 {
		set |= 1 << traitIceberg
	}
	if o.MinQty != 0 {
		set |= 1 << (traitIceberg + 1)
	}
	if o.SelfTrade != SelfTradeAllowed {
		set |= 1 << (traitSelfTrade + o.SelfTrade - 1)
	}
	return set
}

// name returns the name of the order's type.
func (o *naiveOrder) name() string { return traits[o.Type] }

// where names the group of open orders that the order belongs to, such as the stops.
func (o *naiveOrder) where() string {
	switch {
	case o.waits && o.trails():
		return "trailing stop"
	case o.waits:
		return "stop"
	case o.whole():
		return "all-or-none"
	case o.Conditions&Hidden != 0:
		return "hidden"
	case o.Display != 0:
		return "iceberg"
	}
	return "in the book"
}

func (h *happened) saw(what string) {
	if h != nil {
		h.times[what]++
	}
}

func (h *happened) sawEntered(o *naiveOrder) {
	for set := o.traits(); h != nil && set != 0; set &= set - 1 {
		h.orders[bits.TrailingZeros32(set)]++
	}
}

func (h *happened) sawTrade(in, rest *naiveOrder) {
	for a := in.traits(); h != nil && a != 0; a &= a - 1 {
		for b := rest.traits(); b != 0; b &= b - 1 {
			h.trades[bits.TrailingZeros32(a)][bits.TrailingZeros32(b)]++
		}
	}
}

// sawPrevented counts a prevented self-trade by its prevention mode, the kind of resting order, and
// which order is larger.
func (h *happened) sawPrevented(in, rest *naiveOrder) {
	if h != nil {
		h.saw(fmt.Sprintf("%s: %s, %s", traits[traitSelfTrade+in.SelfTrade-1], rest.where(), [...]string{"smaller", "as large", "larger"}[1+sign(rest.open()-in.open())]))
	}
}

func sign(x int64) int {
	switch {
	case x < 0:
		return -1
	case x > 0:
		return 1
	}
	return 0
}

// sawReplace counts a replacement by what it changes, and by the kind of order.
func (h *happened) sawReplace(o *naiveOrder, c *Command, price int64, keeps bool) {
	if h == nil {
		return
	}
	what := "requeued"
	switch {
	case keeps:
		what = "less, keeps its place"
	case price != o.Price && c.Qty < o.Qty:
		what = "another price, less"
	case price != o.Price && c.Qty > o.Qty:
		what = "another price, more"
	case price != o.Price:
		what = "another price"
	case c.Qty > o.Qty:
		what = "more"
	}
	h.saw("replace: " + what + ": " + o.where())
	if o.cum > 0 {
		h.saw("replace: " + what + ", partly filled")
	}
	for name, changed := range map[string]bool{"display": c.Display != 0 && c.Display != o.Display, "stop price": c.StopPrice != 0 && c.StopPrice != o.StopPrice, "trail": c.Trail != 0 && c.Trail != o.Trail} {
		if changed {
			h.saw("replace: another " + name)
		}
	}
	if price != c.Price && o.Conditions&PostOnlySlide != 0 {
		h.saw("replace: slid")
	}
}

// mayTrade reports whether an incoming order with one property can trade with a resting order with
// another property. The arguments are indexes into the array traits. An order that cannot rest is
// never the resting order. An incoming post-only order can trade only with a waiting all-or-none
// order, so the resting side is then limited to properties of such an order.
func mayTrade(in, rest int) bool {
	is := func(trait int, names ...string) bool { return slices.Contains(names, traits[trait]) }
	switch {
	case is(rest, "market", "stop", "trailing stop", "budget", "immediate-or-cancel", "fill-or-kill"):
		return false
	case is(in, "post-only", "slide"):
		return is(rest, "limit", "stop-limit", "day", "good-till-cancel", "good-till-date", "all-or-none") || rest >= traitSelfTrade
	}
	return true
}

// mustHappen lists the cases, other than trades, that the random commands must produce. The
// function init expands them from patterns, in which a list in braces stands for each of its words.
var mustHappen []string // filled by init

const (
	places    = "{in the book,iceberg,hidden,all-or-none,stop,trailing stop}"
	booked    = "{in the book,iceberg,hidden,all-or-none}"
	truth     = "{true,false}"
	bothSides = "{buy,sell}"
)

func init() {
	for _, pattern := range []string{
		"cancel: " + places, "reduce: " + places, "expired: " + places, "ended with the day: " + places, "lives over the day: " + places,
		"session's orders cancelled: " + places, "command dropped", "a sweep goes on",
		"asked of an order that was to end: {cancelled on request,day ended,not authorized,session disconnected}",
		"a stop was reached that was to end: {cancelled on request,not authorized,session disconnected}",
		"mass cancel {S,P}, one instrument " + truth + ", one side " + truth + ": " + places,
		"mass cancel by the exchange: one participant " + truth + ", one instrument " + truth + ", one side " + truth,
		"{cancel newest,cancel oldest,cancel both,decrement}: {in the book,iceberg,hidden}, {smaller,as large,larger}",
		"{cancel newest,cancel oldest,cancel both,decrement}: all-or-none, {smaller,as large}",
		"all-or-none passed over: too large", "all-or-none waits", "all-or-none tried again with success",
		"used id: {" + fmt.Sprintf("%v,%v,%v,%v,%v", Enter, Cancel, Replace, Reduce, MassCancel) + "}", "expired to the nanosecond", "good till now", "iceberg of a part too many", "session is back before its orders are cancelled",
		"mass cancel sent again", "mass cancel sent again before its report",
		"iceberg refreshed", "minimum quantity met", "market-to-limit without a market", "slid: " + bothSides,
		"budget met true: buy, its sum {to the last tick,above}", "budget met true: sell, its sum {below,to the last tick}",
		"budget met false: buy, its sum below", "budget met false: sell, its sum above",
		"trailed: {trailing stop,trailing stop-limit}",
		"reached: {stop,stop-limit,trailing stop,trailing stop-limit} " + bothSides + ", in a chain: " + truth,
		"reached when it is entered: {stop,stop-limit,trailing stop,trailing stop-limit}",
		"replace: {less, keeps its place;another price, less;another price, more;another price;more;requeued}: " + booked,
		"replace: {less, keeps its place;more;requeued}: {stop;trailing stop}",
		"replace: {less, keeps its place;another price, less;another price, more;more}, partly filled",
		"replace: another {display,stop price,trail}", "replace: slid", "replace: into the other side", "replace: a stop into reach", "replace: nothing would be left",
		"replace: another time in force", "replace: a trailing stop would move away", "{" + fmt.Sprintf("%v,%v,%v", Cancel, Replace, Reduce) + "} by its own id " + truth,
		"told of an open one by its own id " + truth, "told of none: {unknown order;side, symbol or OrderID is not the order's}",
		"told of one that is over: {,cancelled on request,immediate or cancel,expired,price is not a multiple of the tick size,day ended}",
	} {
		mustHappen = append(mustHappen, each(pattern)...)
	}
}

// each expands a pattern into one string for each combination of the words in its braces. The words
// in a pair of braces are separated by semicolons, or by commas if there is no semicolon.
func each(pattern string) (all []string) {
	before, rest, found := strings.Cut(pattern, "{")
	if !found {
		return []string{pattern}
	}
	words, after, _ := strings.Cut(rest, "}")
	separator := ","
	if strings.Contains(words, ";") {
		separator = ";"
	}
	for _, word := range strings.Split(words, separator) {
		for _, end := range each(after) {
			all = append(all, before+word+end)
		}
	}
	return all
}

// check fails the test for each required case that occurred less often than the given minimum, and
// for each impossible case that occurred.
func (h *happened) check(t *testing.T, least int) {
	t.Helper()
	for _, what := range mustHappen {
		if h.times[what] < least {
			t.Errorf("%q came %d times", what, h.times[what])
		}
	}
	for a := range traits {
		if h.orders[a] < least {
			t.Errorf("%d orders entered were %s", h.orders[a], traits[a])
		}
		for b := range traits {
			if n := h.trades[a][b]; mayTrade(a, b) && n < least || !mayTrade(a, b) && n > 0 {
				t.Errorf("%d trades of an incoming order that is %s with a resting one that is %s", n, traits[a], traits[b])
			}
		}
	}
}
