package client

import (
	"fmt"
	"time"

	"exchange/marketdata/feed"
	"exchange/marketdata/moldudp64"
)

// silence holds the timers with which a Mold client handles lines that bring no new messages. A
// line is one replica's stream of MoldUDP64 packets. There are three possible causes: the market is
// quiet, the lines' replicas are down or cut off from the cluster, or the feed has begun a new
// session. These rules apply:
//
//  1. If the lines bring no new message for 1 s (askAfter), the client asks a request server for
//     the next message. It repeats this every second, each time with the next server. While the
//     answers have new messages and the lines do not, the client keeps reading the feed through
//     requests. With a single line and several request servers, both times are 20 ms, because only
//     the requests can then show that the line's replica has failed.
//  2. If the request servers keep offering a later session, and no packet of this session arrives,
//     Run returns ErrNewSession.
//  3. A live session sends a heartbeat every second. If this session has been silent for 3 s
//     (sessionOver), a later session may have taken its id. So the client ignores the lines until
//     an offer confirms the session. If no offers are to be had, a packet of another session ends
//     Run instead. The client also ignores the lines while some replica sends another day under
//     the same id.
//  4. The lines repeat an old session's End of Session packet for a while, between the packets of
//     the new session. So if Run may choose any session, it chooses an ended session only if no
//     other session appears within endedSessionWait.
type silence struct {
	// s.news is when a line last brought a new message, or when the method begin was called.
	// s.answered is when the answer to a retransmission request last brought a new message. s.asked
	// is when askInSilence last sent a request.
	news, answered, asked time.Time
	// s.own is when a line last brought a packet of this session. Before the first such packet it
	// is zero, unless the method begin has set it.
	own time.Time
	// s.confirmed is when a replica with a majority last offered this session as the current one.
	// s.movedOn counts the polls that have found a later session since the last packet of this one.
	// s.movedOnPoll is the number of the last such poll.
	confirmed            time.Time
	movedOn, movedOnPoll int
	// s.awake is when the client last handled a datagram or a timer.
	awake time.Time
	// s.end is the latest End of Session packet that arrived before a session was chosen.
	// s.endsSince is when the first such packet arrived.
	end       []byte
	endsSince time.Time
}

const (
	askAfter         = time.Second
	askAloneAfter    = 20 * time.Millisecond
	sessionOver      = 3 * time.Second
	endedSessionWait = 1500 * time.Millisecond
)

// begin starts the timers. The parameter met is true if the caller has set Mold.Join, which has
// then already contacted the session, typically to fetch a snapshot. The session's silence then
// counts from now, and not only from its first packet. The first request is then due at once,
// because the session may have messages that no line will repeat.
func (s *silence) begin(met bool) {
	if met {
		s.own = time.Now()
	} else {
		s.news = time.Now()
	}
}

// noteAwake keeps a pause of the client from counting as silence, because the packets of that time
// wait in the sockets, in their order.
func (s *silence) noteAwake() {
	now := time.Now()
	if now.Sub(s.awake) > askAfter && !s.own.IsZero() {
		s.own = now
	}
	s.awake = now
}

// notePacket records the arrival of a packet of this session. The parameter line is true if the
// packet came on a live stream, and false if it answered a retransmission request. The parameter
// news is true if the packet led to the delivery of new messages.
func (s *silence) notePacket(line, news bool) {
	now := time.Now()
	s.movedOn = 0
	if line {
		s.own = now
	}
	switch {
	case news && line:
		s.news = now
	case news:
		s.answered = now
	}
}

// over reports whether this session has been silent for more than sessionOver.
func (s *silence) over() bool {
	return !s.own.IsZero() && min(time.Since(s.own), time.Since(s.answered)) > sessionOver
}

// takeOffer applies rule 2 to a request server's offer.
func (r *merge) takeOffer(offer *feed.Offer) {
	r.learnDay()
	s, session := &r.silence, r.course.session
	if current, ok := offer.Find(blankID); ok && session.Is(current.Session) {
		s.confirmed = time.Now()
	}
	if _, found := r.course.later(offer); found && session.Day != 0 && s.movedOnPoll != r.servers.polls {
		s.movedOn, s.movedOnPoll = s.movedOn+1, r.servers.polls
	}
	if s.movedOn >= enoughPolls {
		r.end(fmt.Errorf("feed client: %w; session %s has ended", ErrNewSession, session.ID))
	}
}

// doubts reports whether a datagram must be ignored, because it may be of another day with the same
// session id. A request server's answer is in doubt if no server should have been asked.
func (r *merge) doubts(line bool) bool {
	s, session := &r.silence, r.course.session
	if !line {
		_, asked := r.servers.choose(session, r.server)
		return !asked
	}
	unconfirmed := s.over() && time.Since(s.confirmed) > sessionOver
	return session.Day != 0 && (r.servers.rival(session) || unconfirmed && !r.servers.silent())
}

// takeOtherSession handles a line's packet of another session (rule 3). The argument describes it.
func (r *merge) takeOtherSession(err error) {
	switch {
	case !r.silence.over():
	case r.course.session.Day == 0:
		r.end(fmt.Errorf("%w: %w", ErrNewSession, err))
	case len(r.servers.all) == 0: // the day is known from a snapshot, so the next snapshot will tell
		r.end(fmt.Errorf("%w: %w", ErrLost, err))
	case r.servers.silent():
		r.end(fmt.Errorf("%w: %w", ErrNewSession, err))
	}
}

// holdEnd stores the datagram for later if it is an End of Session packet, and reports whether it
// did.
func (s *silence) holdEnd(datagram []byte) bool {
	if p, err := moldudp64.Parse(datagram); err != nil || !p.End {
		return false
	}
	if s.end == nil {
		s.endsSince = time.Now()
	}
	s.end = append(s.end[:0], datagram...)
	return true
}

// takeHeldEnd passes the stored End of Session packet to the receiver if no other session has
// appeared within endedSessionWait. The receiver then follows the ended session.
func (r *merge) takeHeldEnd() {
	if s := &r.silence; !r.ended && s.end != nil && r.receiver.Session().Blank() && time.Since(s.endsSince) > endedSessionWait {
		r.receive(s.end, true)
	}
}

// askInSilence requests the next message if no live stream has brought a new message for the
// duration askAfter. That message may not exist yet, in which case the server does not answer. If
// messages are known to be missing, askInSilence does nothing, because the method merge.ask
// requests them.
func (r *merge) askInSilence() {
	s, next := &r.silence, r.receiver.NextNumber()
	if r.ended || len(r.servers.all) == 0 || next == 0 || r.receiver.Session().Blank() || r.receiver.Behind() > 0 {
		return
	}
	now, wait := time.Now(), askAfter
	if len(r.mold.Lines) == 1 && len(r.servers.all) > 1 {
		wait = askAloneAfter
	}
	from := r.server
	switch {
	case now.Sub(s.news) <= wait:
		return
	case s.answered.After(s.asked): // the last request brought new messages, so ask for more at once
	case now.Sub(s.asked) > wait:
		from++
	default:
		return
	}
	if r.chooseServer(from) {
		s.asked = now
		r.servers.send(r.server, &moldudp64.Request{Session: r.receiver.Session(), Number: next, Count: moldudp64.MaxCount})
	}
}
