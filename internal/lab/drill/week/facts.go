package week

import (
	"fmt"
	"time"
)

// facts are all that the drill has seen. The judge reads nothing else. Prices are in 1/10,000,
// quantities in shares, and a day is an index into days.
type facts struct {
	days    []tradingDay // the seven, and the one that begins at the end
	orders  []*order
	views   []view
	feed    []feedSession // by day
	book    map[level]int64
	exports []export
	figures []figures
	// counted is the number of trades by the replicas' state.
	counted uint64
	// busted has the match numbers of the trades that an operator has cancelled or corrected.
	busted []uint64
	// overREST has the open orders of the REST customer, who gets no reports.
	overREST map[level]int64
	// incidents are the findings that were made while the week ran.
	incidents []Finding
}

// tradingDay is a day of the market.
type tradingDay struct {
	session string // of the feed
	// ends is the earliest time at which its day orders may end.
	ends time.Time
}

// Values of TimeInForce (59).
const (
	forDay        = '0'
	tillCancelled = '1'
	immediate     = '3'
	tillDate      = '6'
)

// Values of Side (54).
const (
	buy  = '1'
	sell = '2'
	// sellShort is only on the wire. The facts have such an order as a sell order.
	sellShort = '5'
)

// order is what a client has asked for.
type order struct {
	client, id, account, symbol string
	side, timeInForce           byte
	quantity, price             int64
	hidden, postOnly, short     bool
	// reuses is the id of an earlier order whose ClOrdID this order has, or is empty.
	reuses string
	// firstDay and lastDay bound the day on which the exchange took it. They differ for an order
	// that was sent while the day changed.
	firstDay, lastDay int
	// goodDays is how many days it may outlive its first one, if it is good till a date.
	goodDays int
	// refused: the session rejected the message, because the clocks had just been set.
	// In a drawn plan it marks every rejected order, and judgeAnswers judges the reason.
	refused bool
	// resent: the client has sent the order again, so it has a status report from that time.
	resent bool
	// closed: an operator has closed the market after the order was sent, which ends any order.
	closed bool
}

// Values of ExecType (150). OUCH messages are translated to them.
const (
	execNew       = '0'
	execCancelled = '4'
	execReplaced  = '5'
	execRejected  = '8'
	execExpired   = 'C'
	execTrade     = 'F'
	execCorrected = 'G'
	execBusted    = 'H'
	execStatus    = 'I'
)

// report is a message about an order, as a client has received it.
type report struct {
	kind byte
	// order is the id under which the client entered the order; it is empty in a drop copy.
	order string
	// execID, orderID, account and time are zero over OUCH.
	execID  string
	orderID uint64
	account string
	time    time.Time

	symbol              string
	side                byte
	price, filled, open int64 // of the order, after this report
	match               uint64
	lastQty, lastPrice  int64
	text                string
	// undoes is the match number of the trade that this report cancels or corrects. A correction
	// has the kind execTrade.
	undoes uint64
	// again: the exchange has marked it as possibly sent before, under another sequence number.
	again bool
}

func (r report) String() string {
	return fmt.Sprintf("[150=%c 37=%d 1=%s 55=%s 54=%c 44=%s 14=%d 151=%d 527=%d 32=%d 31=%s 60=%s 58=%s]",
		r.kind, r.orderID, r.account, r.symbol, r.side, price(r.price), r.filled, r.open,
		r.match, r.lastQty, price(r.lastPrice), r.time.Format(timeLayout), r.text)
}

// view is what one session has received in the week, in order.
type view struct {
	name, firm     string
	ouch, dropCopy bool
	reports        []report
}

// trade is a match, as any source has it.
type trade struct {
	match           uint64
	symbol          string
	quantity, price int64
}

func (t trade) String() string {
	return fmt.Sprintf("%d %s at %s", t.quantity, t.symbol, price(t.price))
}

// feedSession is what the subscribers have received of one day.
type feedSession struct {
	messages int
	trades   []trade
	busted   []uint64
	// irregular counts the trades up to the last one that may be a correction, or of an auction.
	irregular int
}

// level is a price of one side of a book.
type level struct {
	symbol string
	side   byte
	price  int64
}

// export is what `exchange trades` has written from one replica's records.
type export struct {
	replica int
	rows    []row
	busted  []uint64
}

// row is an exported trade.
type row struct {
	trade
	session       string // of the feed
	buyer, seller party
}

// party is one side of an exported trade. orderID, account and execID are compared for FIX only.
type party struct {
	firm, client    string
	orderID         uint64
	account, execID string
}

// figures are what one replica's REST says of one instrument.
type figures struct {
	replica                    int
	symbol                     string
	volume30Days, candleVolume int64
	lastPrice                  int64
	recent                     []trade // newest first, without match numbers
}
