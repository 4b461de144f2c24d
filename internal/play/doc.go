// Package play sends recorded or generated order flow into a running market, as an ordinary OUCH
// client. It keeps only the open orders in memory, so a file may have any size.
//
//	flow, err := play.Open(play.File{Path: "day.itch.gz", Instruments: instruments})
//	result, err := play.Run(ctx, flow, play.Options{Session: account, Speed: 10})
//
// `exchange play --help` describes the formats for users.
//
// # How recorded events are played
//
// A recorded order trades with another recorded order only where the file has that trade.
//
//   - An execution becomes an immediate-or-cancel order of the other side. If another trader gets
//     the fill, the recorded order is reduced or cancelled as in the file. If another trader has
//     taken from the recorded order, the execution takes only that order's rest.
//   - For an execution of an unknown order, or of more than an order shows, a post-only order is
//     entered just for this trade. ITCH has no price for an unknown order, so that execution is
//     skipped.
//   - An execution that is not at the front of its queue cancels the recorded orders ahead. Unless
//     the file has gaps, the queue is then entered again in its old order, behind other traders.
//   - The result counts a cancel of an order that has ended as gone, another message about an
//     unknown order as unknown, a hidden trade or an auction as hidden, and an order that is off
//     the tick or lot, or refused, as rejected. An auction's fills reduce the orders.
//   - During a halt or a call phase in the file, its new orders wait.
//   - A quantity above the largest OUCH order becomes up to 256 orders. An execution that spans two
//     of them makes two trades.
//
// A file with gaps has no line for the end of some orders. An order is proved gone by an order of
// the other side that would have traded with it, by an execution at a worse price, or by an
// execution behind it in the queue. Outside LOBSTER, the last case counts only after one of the
// other two has shown a gap. The order is then cancelled, and counted as stale. It returns if the
// file later executes or reduces it.
//
// Databento's A adds an order, C takes a quantity off, M changes an order, R cancels all orders,
// and F is an execution. A trade (T) without any F counts as hidden. MBO does not announce call
// phases, so while the file's book is crossed, the crossing orders of one side stay out of the
// market.
//
// A Tardis level is one order. A smaller amount reduces it, and a larger amount replaces it. A
// snapshot cancels the levels that it lacks. A trade is an execution of the level at its price.
//
// The market has each order or level with the file's quantity, less what other traders have taken.
// If a trade of the file finds too little in the market, the taken quantity falls by what was
// missing, because the other trader has traded in its place. For example, of a level of 15 others
// have taken 7. The file trades 12, of which the market has 8, so only 3 stay taken. For a level,
// this counts only as far as a line shows the lower amount within a second.
//
// If nobody else trades, an order-flow file makes the trades and the trade hash of `exchange
// replay`. With Loop, each pass takes at least a second, except at the speed Max.
//
// # Files
//
// A reader turns its format into steps, and the player turns steps into requests:
//
//	flow.go       instruments, steps, and what a Flow is
//	file.go       opens a file, or Tardis' two, and chooses the reader
//	formats.go    finds a file's compression and format
//	order_flow.go, lobster*.go, itch.go, csv.go, databento.go, tardis.go   the readers
//	table.go      CSV with a header; symbols.go and clock.go its symbols and timestamps
//	decimals.go   tells decimal signs from signs between thousands
//	recorded.go   the recorded book, which the readers keep; ladder.go its queues
//	placing.go    keeps recorded orders from trading where the file has no trade
//	executions.go turns executions into orders that take liquidity
//	generated.go  an endless flow from a seed; backstops.go when its backstops move
//	whole_file.go a file's steps as order flow in memory, for `exchange replay`
//	player.go     the pace and the connection; waiting.go how the player waits
//	offers.go     the player's book: the file's quantities, less what others took
//	steps.go      applies steps to that book; orders.go applies the market's reports
//	requests.go   the OUCH requests that make the market equal to that book
//	full_speed.go when the player need not wait for reports
//	restore.go    enters the book again after a halt or a new day
//	session.go    what the player does at a report, a new day or a refused login
//	result.go     the summary and its warnings; reasons.go the reasons of rejects
package play
