package server

import "exchange/book"

// While too few voters have disk space (peers.Monitor.DisksFull), the leader marks each new order
// and each replacement with the reason book.DisksFull as it proposes it. The mark is in the log, so
// all replicas reject the same requests, and the market needs no state for it. Cancels and
// operators' commands get no mark.

// followDisks decides whether this replica refuses new orders when it leads.
func (r *Replica) followDisks() {
	full := r.peers.DisksFull()
	if full && !r.disksFull {
		r.log.Error().Msg("too few voters have records.keep_free_bytes free, so new orders are refused; " +
			"free the journals' disks, or move days elsewhere (exchange records move -c FILE --to DIR)")
	} else if !full && r.disksFull {
		r.log.Info().Msg("enough voters have disk space again, so new orders are accepted")
	}
	r.disksFull = full
}

// refuseForSpace marks a new order, a replacement or a mass quote for rejection, unless it has
// another reason.
func refuseForSpace(c *book.Command) {
	if (c.Kind == book.Enter || c.Kind == book.Replace || c.Kind == book.MassQuote && c.Code == book.SetQuotes) &&
		c.Reason == book.NoReason {
		c.Reason = book.DisksFull
	}
}
