package moldudp64

import "slices"

// A receiver may listen to several lines, which are redundant copies of the UDP feed. It requests
// the messages that no line has delivered in these steps:
//
//  1. It waits RequestAfter for another line to fill the gap. Then it asks for the whole gap in one
//     request.
//  2. An answer is one packet, which may hold only a part of the gap. The receiver then requests
//     the rest at once, and remembers how many messages fit into an answer.
//  3. A receiver that is far behind does not wait for each answer. It keeps up to maxFlights
//     requests in flight, for all gaps that are old enough. Each request is for one full answer.
//  4. It repeats a request that has no answer after RequestAgain.
const (
	// maxFlights limits the number of requests in flight. With about 35 messages per answer and a
	// round trip of 1 ms, a receiver can recover a million messages a second.
	maxFlights = 32
	// farBehind is the lag, in messages, above which a receiver sends several requests at once.
	farBehind = 64
)

// flight is a retransmission request that is not yet fully answered. The feed numbers that it still
// lacks are in the range [from, to).
type flight struct {
	number   uint64 // first feed number of the request as it was last sent
	from, to uint64
	at       int64
	due      bool // true if the answer was short, so the rest must be requested at once
}

// requestState tracks the retransmission requests of a receiver. Invariant: flights is sorted by
// feed number, and each message below askedTo is delivered, buffered, or covered by a request in
// flights.
type requestState struct {
	flights []flight
	askedTo uint64
	// The field fits estimates how many messages fit into the one packet that answers a request. It
	// is 0 if that is not known yet.
	fits uint64
	// These fields show which gaps are old enough to be requested, without a timestamp for each
	// gap. Receiver.Request notes the current end of the feed in mark, and the time in markedAt.
	// Once RequestAfter has passed, it moves mark to ripe, and notes the end again. So all gaps
	// below the feed number ripe are at least RequestAfter old.
	ripe, mark uint64
	markedAt   int64
}

// answered updates the request that begins at the packet's first feed number, if there is such a
// request. It does not matter whether the packet is a retransmission or comes from the live feed.
// The parameter far is true if the receiver is far behind (see farBehind).
func (a *requestState) answered(p *Packet, far bool) {
	i := slices.IndexFunc(a.flights, func(f flight) bool { return f.number == p.Number })
	if i < 0 {
		return
	}
	f, end := &a.flights[i], p.Number+uint64(p.Count)
	if end >= f.to {
		if uint64(p.Count) >= a.fits && a.fits > 0 {
			a.fits += a.fits/8 + 1 // the answer was complete, so try a larger request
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

// Behind returns the number of messages that are known to exist, but have not been delivered.
func (r *Receiver) Behind() uint64 { return r.seen - min(r.next, r.seen) }

func (r *Receiver) far() bool { return r.Behind() > farBehind }

// Request returns a request that the caller must send now, or false if none is due. Call it until
// it returns false, each time that Next has no more messages. Also call it regularly while no
// packets arrive.
func (r *Receiver) Request(now int64) (q Request, ok bool) {
	a := &r.asking
	if r.packet.Count > 0 || r.next == 0 || r.next >= r.seen || r.held(r.next) {
		r.inGap, a.flights = false, a.flights[:0]
		return q, false
	}
	if !r.inGap {
		// Next has delivered all messages up to a new gap.
		r.inGap, r.gapSince = true, now
		r.status.Gaps++
	}
	if now-a.markedAt >= int64(r.config.RequestAfter) {
		a.ripe, a.mark, a.markedAt = a.mark, r.seen, now
	}
	// Forget the requests whose messages have arrived in the meantime.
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

// ask returns the request for the messages that f still lacks, and records the time of sending.
func (r *Receiver) ask(f *flight, now int64) Request {
	f.from = r.missingFrom(f.from, f.to)
	f.number, f.at, f.due = f.from, now, false
	r.status.Requests++
	return Request{Session: r.session, Number: f.from, Count: uint16(f.to - f.from)}
}

// missingFrom returns the first missing feed number in the range [from, to). It returns the end of
// the range if no message is missing.
func (r *Receiver) missingFrom(from, to uint64) uint64 {
	for from = max(from, r.next); from < to && r.held(from); from++ {
	}
	return min(from, to)
}

// holeFrom returns the feed number before which the next request ends. That request is for the gap
// at the start of the range [from, to). It ends where the gap ends, where the range ends, or at the
// size limit of one request, whichever comes first.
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
