// Package play sends recorded or generated order flow into a running market, as an ordinary OUCH
// client. It keeps only the open orders in memory, so a file may have any size.
//
//	flow, err := play.Open(play.File{Path: "day.itch.gz", Instruments: instruments})
//	result, err := play.Run(ctx, flow, play.Options{Session: account, Speed: 10})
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
