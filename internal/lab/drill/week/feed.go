package week

import (
	"bytes"
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"exchange/internal/wait"
	"exchange/marketdata/itch"
	"exchange/ouch/soupbin"
)

// subscribers read the feed over SoupBinTCP, one at each replica, and keep each message once.
type subscribers struct {
	w        *week
	mu       sync.Mutex
	sessions map[string][][]byte // messages by feed number, from 1 and without a gap
	// onClose, if not nil, is called once, when the market hours of a session end.
	onClose atomic.Pointer[func()]
}

const (
	feedRetry = 20 * time.Millisecond
	// feedTick is how long a read may wait before a heartbeat is considered.
	feedTick = 500 * time.Millisecond
)

// follow reads one replica's feed until the context ends. After a lost connection it asks for the
// rest of its session. After the end of that, or a refusal, it reads the present session from 1.
func (s *subscribers) follow(ctx context.Context, address string) {
	var stream soupbin.Client
	for ctx.Err() == nil {
		if conn, err := s.w.dial(ctx, address); err == nil {
			stop := context.AfterFunc(ctx, func() { conn.Close() })
			if over := s.read(conn, &stream); over {
				stream = soupbin.Client{}
			}
			stop()
			conn.Close()
		}
		wait.Sleep(ctx, feedRetry)
	}
}

// read follows one connection, and tells whether the stream is over.
func (s *subscribers) read(conn net.Conn, stream *soupbin.Client) (over bool) {
	var in []byte
	buf, out := make([]byte, 64<<10), stream.Login(nil, "drill", "", time.Now().UnixNano())
	for {
		_, _ = conn.Write(out) // what has arrived is read all the same
		_ = conn.SetReadDeadline(time.Now().Add(feedTick))
		n, err := conn.Read(buf)
		now := time.Now().UnixNano()
		for in = append(in, buf[:n]...); ; {
			e, used, bad := stream.Receive(in, now)
			if bad != nil || e.Kind == soupbin.LoginWasRejected || e.Kind == soupbin.SessionEnded {
				return true
			}
			if used == 0 {
				break
			}
			in = in[used:]
			if e.Kind == soupbin.SequencedData {
				s.keep(e.Session.String(), e.Number, e.Message)
			}
		}
		if timeout, ok := err.(net.Error); err != nil && !(ok && timeout.Timeout()) {
			return false
		}
		if out, err = stream.Tick(out[:0], now); err != nil {
			return false
		}
	}
}

// keep takes a message. A stream begins at 1 and has no gap, so the number is at most the next one.
func (s *subscribers) keep(session string, number uint64, message []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if have := s.sessions[session]; number > uint64(len(have)) {
		s.sessions[session] = append(have, bytes.Clone(message))
		if m, is := systemEvent(message); is && m.Code == endOfMarketHours {
			if f := s.onClose.Swap(nil); f != nil {
				(*f)()
			}
		}
	} else if !bytes.Equal(have[number-1], message) {
		s.w.incident(checkFeed, "message %d of session %s came with two contents", number, session)
	}
}

// Codes of system events: the first and the last message of a change of day in the old session.
const (
	endOfMarketHours = 'M'
	endOfMessages    = 'C'
)

func systemEvent(message []byte) (m itch.Message, is bool) {
	is = len(message) > 0 && message[0] == itch.SystemEvent && itch.Decode(message, &m) == nil
	return m, is
}

// endedAfter tells whether a session's last message has come, and was decided after the time. Both
// must be of the same date in UTC.
func (s *subscribers) endedAfter(session string, at time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := s.sessions[session]
	m, is := systemEvent(all[len(all)-1])
	return is && m.Code == endOfMessages && time.Duration(m.Timestamp) > at.Sub(at.Truncate(24*time.Hour))
}

// has tells whether a session's messages have come up to the number.
func (s *subscribers) has(session string, number uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return uint64(len(s.sessions[session])) >= number
}

// resting is an order in the feed's book.
type resting struct {
	level
	shares int64
}

// replay returns a session's trades, and its book after the last message. A session stands for
// itself: it must add each order that it names.
func (s *subscribers) replay(name string) (session feedSession, book map[level]int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.replayMessages(name, s.sessions[name])
}

// replayMessages is replay for any messages, such as those of a snapshot.
func (s *subscribers) replayMessages(name string, messages [][]byte) (session feedSession, book map[level]int64) {
	orders, crosses := map[uint64]resting{}, map[uint64]bool{}
	for i, raw := range messages {
		var m itch.Message
		if err := itch.Decode(raw, &m); err != nil {
			s.w.incident(checkFeed, "message %d of session %s: %v", i+1, name, err)
			continue
		}
		if m.Type == itch.ExecutedWithPrice || m.Type == itch.BrokenTrade {
			session.irregular = len(session.trades) + 1
		}
		o, known := orders[m.Ref]
		switch shares := int64(m.Shares); m.Type {
		case itch.AddOrder, itch.AddOrderMPID:
			orders[m.Ref] = resting{level{m.Stock.String(), map[byte]byte{'B': buy, 'S': sell}[m.Side], int64(m.Price)}, shares}
			continue
		case itch.Trade:
			session.trades = append(session.trades, trade{m.Match, m.Stock.String(), shares, int64(m.Price)})
			continue
		case itch.OrderExecuted:
			session.trades = append(session.trades, trade{m.Match, o.symbol, shares, o.price})
			o.shares -= shares
		case itch.ExecutedWithPrice: // An auction has this message for both orders of a fill.
			if o.side == buy {
				session.trades = append(session.trades, trade{m.Match, o.symbol, shares, int64(m.Price)})
			}
			o.shares -= shares
		case itch.CrossTrade:
			crosses[m.Match] = true
			continue
		case itch.BrokenTrade:
			if !crosses[m.Match] {
				session.busted = append(session.busted, m.Match)
			}
			continue
		case itch.OrderCancel:
			o.shares -= shares
		case itch.OrderReplace:
			orders[m.NewRef], o.shares = resting{level{o.symbol, o.side, int64(m.Price)}, shares}, 0
		case itch.OrderDelete:
			o.shares = 0
		default:
			continue
		}
		if !known || o.shares < 0 {
			s.w.incident(checkFeed, "message %d of session %s takes shares that order %d does not have", i+1, name, m.Ref)
		}
		orders[m.Ref] = o
		if o.shares <= 0 {
			delete(orders, m.Ref)
		}
	}
	session.messages, book = len(messages), map[level]int64{}
	for _, o := range orders {
		book[o.level] += o.shares
	}
	return session, book
}
