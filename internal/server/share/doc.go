// Package share gives each firm a share of the loop's time for costly work, such as the fills of
// its icebergs or fill-or-kill orders that fail. The book counts that work in steps (book.Meter).
//
// Every replica applies the same log, so every replica knows each firm's work, wherever the firm is
// connected. A firm that has used more than its share is overdrawn, and two things then wait until
// it has earned the steps:
//
//  1. Its new orders and replacements, at the replica that has received them (Queue).
//  2. The next piece of its large order, at the leader, unless somebody else waits for that piece
//     (book.Market.OnlyWaiting).
//
// Both only decide when a command enters the log, so all results still follow from the log alone.
// Only the replica's loop may use the types of this package.
//
//	accounts.go  each firm's steps, and who is overdrawn
//	queue.go     the commands that wait
package share
