// Package orderflow reads, writes, generates and plays files of orders in a simple format, so that
// different order books can process the same orders.
//
// A file has a 32-byte header and 32-byte records, little endian:
//
//	header  8 bytes "BKBENCH1", u64 records, u64 prefill records among them, u32 symbols, u32 price span in ticks
//	record  u8 op, u8 side (0 buy, 1 sell), u16 symbol, u32 quantity, u64 id, i64 price in ticks, u64 aux
//
// Order ids start at 1 and are unique over all symbols. Prices are from BasePrice to
// BasePrice+span-1. A replace (aux: the new id) is a cancel and a new order at the end of its
// level. A reduce lowers the quantity and keeps the priority; if it takes the whole open quantity
// or more, it cancels the order. A request for an order that is no longer open is rejected.
//
//	format.go     the header and the records; Decode, Encode
//	stream.go     reads a file of any size record by record
//	commands.go   records as commands of the state machine
//	sender.go     sequence numbers; Account, parties and a drop copy, as real clients have them
//	player.go     plays a file through one market and collects the results
//	limits.go     bounds of a market that a file needs
//	generator.go  generates files from a seed
package orderflow
