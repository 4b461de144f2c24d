// Package play sends recorded or generated order flow into a running market, as an ordinary OUCH
// client. It keeps only the open orders in memory, so a file may have any size.
//
//	flow, err := play.Open(play.File{Path: "day.itch.gz", Instruments: instruments})
//	result, err := play.Run(ctx, flow, play.Options{Session: account, Speed: 10})
//
// A reader turns its format into steps, and the player turns steps into requests:
//
//	flow.go       instruments, steps, and what a Flow is
//	file.go       opens a file and finds its format; LOBSTER and order-flow files
//	itch.go       ITCH 5.0, as NASDAQ stores it or as SoupBinTCP packets
//	csv.go        the CSV of docs/replaying.md
//	decimals.go   tells its decimal signs from signs between thousands
//	recorded.go   the recorded book, which turns executions into orders that take liquidity
//	generated.go  an endless flow from a seed
//	player.go     the pace, the connection and the requests
//	session.go    what the player does at a report, a new day or a refused login
//	orders.go     the player's open orders and its Result, from reports
package play
