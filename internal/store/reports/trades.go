package reports

import "exchange/book"

// ReadTrades reads entries of a day's trade log into dst, by the contract of fix.TradeReader. If it
// needs the archive, it calls mayWait first, and reads nothing if mayWait returns false. The
// result elsewhere is true if the entries are not gone, but this replica cannot get them.
func (s *Store) ReadTrades(day, from uint64, dst []book.Event, mayWait func() bool) (n int, kept, elsewhere bool) {
	r := s.session(book.TradeLog)
	if r == nil {
		return 0, true, false
	}
	r.readers.Add(1)
	defer r.readers.Add(-1)
	d, last := r.now()
	if last < d.first {
		return 0, true, false
	}
	switch present := d.tradeDay(last); {
	case present < day:
		return 0, true, false
	case present > day:
		// The requested day has ended, but its last trades may still be in memory.
		before := d.ended
		if before == nil || before.last < before.first || before.tradeDay(before.last) != day {
			return 0, false, false
		}
		if from <= before.last {
			n, first := before.read(before.last, from, dst)
			return n, first == from, false
		}
		from = 1
	}
	n, first := d.read(last, from, dst)
	if first > from {
		if !mayWait() {
			return 0, true, false
		}
		n, first = s.readAvailable(source{book.TradeLog, r, d.generation}, from, dst, s.archive.Read)
		if first == Elsewhere {
			return 0, true, true
		}
	}
	return n, n == 0 || first == from, false
}

func (d *directory) tradeDay(number uint64) uint64 {
	e := d.at(number)
	return e.TradeDay()
}
