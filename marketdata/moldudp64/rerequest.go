package moldudp64

import "slices"

// How a receiver asks for what no line brought:
//
//  1. A hole may wait for another line for RequestAfter. Then all of it is asked for, in one
//     request.
//  2. An answer is one packet, and may hold less. The rest is asked for at once; how many messages
//     an answer holds is known from then on.
//  3. A receiver that is far behind does not wait for one answer after another: up to maxFlights
//     requests are under way, each for what an answer holds, over all holes that are old enough.
//  4. What is not answered within RequestAgain is asked for again.
const (
	// maxFlights bounds the requests under way: with answers of some 35 messages and a round trip
	// of 1 ms a million messages a second can be had.
	maxFlights = 32
	// farBehind is how many messages a receiver is behind at least when it asks ahead.
	farBehind = 64
)

// flight is a request under way. What is missing of it lies in [from, to).
type flight struct {
	number   uint64 // the first message that was asked for
	from, to uint64
	at       int64
	due      bool // to be asked again at once: the answer held less
}

// asking is what was asked for. Invariant: the flights are in the order of their numbers, and what
// is below askedTo is delivered, held or in a flight.
type asking struct {
	flights []flight
	askedTo uint64
	// fits is how many messages an answer holds, as far as is known; 0: not yet.
	fits uint64
	// ripe is a number below which every hole is at least RequestAfter old: what seen was at some
	// time, which mark will be from markedAt on.
	ripe, mark uint64
	markedAt   int64
}

// answered notes a packet that may be an answer, or as good as it.
func (a *asking) answered(p *Packet, far bool) {
	i := slices.IndexFunc(a.flights, func(f flight) bool { return f.number == p.Number })
	if i < 0 {
		return
	}
	f, end := &a.flights[i], p.Number+uint64(p.Count)
	if end >= f.to {
		if uint64(p.Count) >= a.fits && a.fits > 0 {
			a.fits += a.fits/8 + 1 // perhaps more would have fitted
		}
		a.flights = slices.Delete(a.flights, i, i+1)
		return
	}
	a.fits = uint64(p.Count)
	f.from, f.due = max(f.from, end), true
	if last := i == len(a.flights)-1; far && last {
		f.to = min(f.to, f.from+a.fits)
		a.askedTo = f.to
	}
}

// Behind is how many messages are known to exist from the next one on.
func (r *Receiver) Behind() uint64 { return r.seen - min(r.next, r.seen) }

func (r *Receiver) far() bool { return r.Behind() > farBehind }

// Request gives a request to send now, if there is one. To be called until there is none, after
// everything was taken with Next, and now and then while nothing comes.
func (r *Receiver) Request(now int64) (q Request, ok bool) {
	a := &r.asking
	if r.packet.Count > 0 || r.next == 0 || r.next >= r.seen || r.held(r.next) {
		r.inGap, a.flights = false, a.flights[:0]
		return q, false
	}
	if !r.inGap {
		// What Next gave ended at a hole.
		r.inGap, r.gapSince = true, now
		r.status.Gaps++
	}
	if now-a.markedAt >= int64(r.config.RequestAfter) {
		a.ripe, a.mark, a.markedAt = a.mark, r.seen, now
	}
	// other lines were faster
	a.flights = slices.DeleteFunc(a.flights, func(f flight) bool { return r.missingFrom(f.from, f.to) == f.to })
	for i := range a.flights {
		if f := &a.flights[i]; f.due || now-f.at >= int64(r.config.RequestAgain) {
			if !f.due {
				r.status.Repeated++
			}
			return r.ask(f, now), true
		}
	}
	var f flight
	switch {
	case len(a.flights) == 0 && now-r.gapSince < int64(r.config.RequestAfter) && !(r.far() && r.next < a.ripe):
		return q, false
	case len(a.flights) == 0:
		f.from = r.next
		f.to = r.holeFrom(f.from, r.seen)
	case len(a.flights) == maxFlights || a.fits == 0 || !r.far():
		return q, false
	default:
		end := min(a.ripe, r.next+uint64(r.config.Window))
		f.from = r.missingFrom(max(a.askedTo, r.next), end)
		if f.from >= end {
			a.askedTo = max(a.askedTo, min(f.from, end))
			return q, false
		}
		f.to = r.holeFrom(f.from, end)
	}
	a.flights = append(a.flights, f)
	a.askedTo = f.to
	return r.ask(&a.flights[len(a.flights)-1], now), true
}

// ask makes the request for what is missing of a flight.
func (r *Receiver) ask(f *flight, now int64) Request {
	f.from = r.missingFrom(f.from, f.to)
	f.number, f.at, f.due = f.from, now, false
	r.status.Requests++
	return Request{Session: r.session, Number: f.from, Count: uint16(f.to - f.from)}
}

// missingFrom gives the first missing number in [from, to), or to.
func (r *Receiver) missingFrom(from, to uint64) uint64 {
	for from = max(from, r.next); from < to && r.held(from); from++ {
	}
	return min(from, to)
}

// holeFrom gives the end of the hole that begins at a number, to at most, and what is asked for at
// once of it.
func (r *Receiver) holeFrom(from, to uint64) uint64 {
	most := uint64(MaxCount)
	if r.far() && r.asking.fits > 0 {
		most = r.asking.fits
	}
	to = min(to, from+min(most, MaxCount))
	for n := from + 1; n < to; n++ {
		if r.held(n) {
			return n
		}
	}
	return to
}
