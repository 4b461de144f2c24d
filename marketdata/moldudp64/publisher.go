package moldudp64

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"exchange/marketdata/feed"
)

// A Publisher sends the feed as one stream of packets, which is called a line. It takes these
// steps:
//
//  1. When the store publishes a few messages, the goroutine that writes to the store sends them
//     itself, without blocking. This is the fast path.
//  2. Otherwise the Publisher's goroutine is woken, and sends the messages in bursts of packets.
//  3. When there is nothing to send, that goroutine sends heartbeats. After EndSession it sends End
//     of Session packets instead.

// PublisherConfig holds the settings of a Publisher. A zero field selects its default.
type PublisherConfig struct {
	Session Session
	// Destinations receive every packet. They are one multicast group, or a list of unicast
	// addresses.
	Destinations []netip.AddrPort
	// AllowNoDestination lets a Publisher start without Destinations. SetDestinations can add them
	// later.
	AllowNoDestination bool
	// Interface is the name of the network interface for multicast. If it is empty, the system
	// chooses the interface.
	Interface string
	// TTL is the time to live of multicast packets. The default is 1, with which a packet passes no
	// router.
	TTL int
	// From is the feed number of the first message to send. If it is 0, the Publisher starts with
	// the store's next message.
	From uint64
	// MaxPacket is the maximum packet size in bytes (default DefaultMaxPacket). A message that does
	// not fit is sent alone, in a longer packet.
	MaxPacket int
	// Heartbeat is how long the Publisher may be idle before it sends a heartbeat (default 1 s).
	Heartbeat time.Duration
	// Muted, if not nil, is called before each packet, and must not block. While it returns true,
	// the Publisher sends nothing, and its messages wait. It is for a replica that may be out of
	// date, whose packets would present an earlier state of the market as the current one.
	Muted func() bool
}

const (
	// burstPackets is the number of packets in a row after which the Publisher's goroutine pauses
	// for burstPause. A receiver's socket buffer holds not many more packets than that.
	burstPackets = 64
	burstPause   = time.Millisecond
	// endRepeats is how many End of Session packets Finish sends. Close sends as many if the
	// session has ended.
	endRepeats = 3
	// unheardPause is how long a Publisher pauses after a packet that is known to have had no
	// receiver. A receiver that opens its port may get its first packet up to this much later.
	unheardPause = 5 * time.Millisecond
)

// Publisher sends the feed as one stream of MoldUDP64 packets (a line). It reads the store in its
// own goroutine, but the goroutine that writes to the store sends small batches itself.
//
// A packet to a closed port on this host costs more than a delivered packet, because the kernel
// answers with an error. If all destinations are closed local ports, the Publisher therefore skips
// the messages published so far, and pauses briefly before it tries again. A receiver still gets
// every message that is published after it has opened its port.
type Publisher struct {
	config   PublisherConfig
	store    *feed.Store
	follower *feed.Follower
	ended    atomic.Bool

	// The mutex sending guards the fields sender, reader and buf. The Publisher's goroutine, or the
	// goroutine that writes to the store, holds it while it reads the store and sends.
	sending sync.Mutex
	sender  *sender
	reader  feed.Reader
	buf     []byte
	wake    chan struct{}
	done    chan struct{}
	once    sync.Once
	wg      sync.WaitGroup

	// quietUntil is the end of the pause after a packet that had no receiver, measured from the
	// Publisher's start. It is 0 if the last packet may have had a receiver. The mutex p.sending
	// guards it.
	quietUntil time.Duration

	packets, sendErrors atomic.Uint64
	skipped, unheard    atomic.Uint64
	next                atomic.Uint64 // all messages below this feed number were sent or skipped
	start               time.Time
	lastSent            atomic.Int64 // time of the last packet, in nanoseconds since start
}

// PublisherStatus holds the counters of a Publisher.
type PublisherStatus struct {
	// Packets is the number of packets sent, each of which goes to all destinations. SendErrors
	// counts the failed sends to a destination. Receivers must request such lost packets.
	Packets, SendErrors uint64
	// Skipped is the number of messages that the store dropped before the Publisher could send
	// them.
	Skipped uint64
	// Unheard is the number of messages that were sent or skipped while the Publisher knew that it
	// had no receiver. It knows that only if it has no destination, or only closed ports on this
	// host.
	Unheard uint64
	// Next is the feed number of the next message to send.
	Next uint64
}

// NewPublisher opens the sockets and starts publishing. It registers one feed.Follower with the
// store, which counts towards feed.MaxFollowers.
func NewPublisher(store *feed.Store, config PublisherConfig) (*Publisher, error) {
	config.MaxPacket = cmp.Or(config.MaxPacket, DefaultMaxPacket)
	config.Heartbeat = cmp.Or(max(config.Heartbeat, 0), time.Second)
	config.TTL = max(config.TTL, 1)
	if len(config.Destinations) == 0 && !config.AllowNoDestination {
		return nil, errors.New("moldudp64: no destination: set a multicast group or unicast addresses")
	}
	if err := checkPackets(config.Session, config.MaxPacket); err != nil {
		return nil, err
	}
	sender, err := openLine(config, config.Destinations)
	if err != nil {
		return nil, err
	}
	p := &Publisher{config: config, store: store, sender: sender, wake: make(chan struct{}, 1),
		done: make(chan struct{}), start: time.Now()}
	p.reader = store.NewReader(config.From)
	p.next.Store(p.reader.Number())
	p.buf = make([]byte, 0, HeaderLen+BlockLen+feed.MaxMessage+config.MaxPacket)
	p.follower, err = store.FollowExpress(p.sendDirect, nil)
	if err != nil {
		sender.close()
		return nil, err
	}
	p.wg.Go(func() {
		p.publish()
		p.finish()
	})
	return p, nil
}

// openLine opens the sockets for the destinations.
func openLine(config PublisherConfig, destinations []netip.AddrPort) (*sender, error) {
	config.Destinations = slices.Clone(destinations)
	for i, d := range config.Destinations {
		config.Destinations[i] = netip.AddrPortFrom(d.Addr().Unmap(), d.Port())
	}
	s, err := openSender(&config)
	if err != nil {
		return nil, fmt.Errorf("moldudp64: opening a line to %v: %w", config.Destinations, err)
	}
	return s, nil
}

// SetDestinations sends all further packets to other destinations. If the list is empty, the
// Publisher discards its messages. After an error the old destinations stay in effect. Do not call
// it after Close.
func (p *Publisher) SetDestinations(destinations []netip.AddrPort) error {
	next, err := openLine(p.config, destinations)
	if err != nil {
		return err
	}
	p.sending.Lock()
	defer p.sending.Unlock()
	p.sender.close()
	p.sender = next
	return nil
}

// Status returns the Publisher's counters.
func (p *Publisher) Status() PublisherStatus {
	return PublisherStatus{Packets: p.packets.Load(), SendErrors: p.sendErrors.Load(), Skipped: p.skipped.Load(),
		Unheard: p.unheard.Load(), Next: p.next.Load()}
}

// EndSession makes the Publisher send its remaining messages. It then sends End of Session packets
// instead of heartbeats, until Close. The caller must not append to the store afterwards.
func (p *Publisher) EndSession() {
	p.ended.Store(true)
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// Finish is like EndSession, but returns only after the last message and End of Session have been
// sent. So a Publisher for the next session that starts afterwards cannot overtake them.
func (p *Publisher) Finish() {
	p.EndSession()
	p.finish()
}

// Close sends the messages that are already published, and then closes the sockets.
func (p *Publisher) Close() {
	p.once.Do(func() {
		close(p.done)
		p.wg.Wait()
		p.follower.Close()
		p.sending.Lock()
		defer p.sending.Unlock()
		p.sender.close()
	})
}

// publish is the loop of the Publisher's goroutine. It sends new messages, and heartbeats when
// there are none.
func (p *Publisher) publish() {
	idle := time.NewTimer(p.config.Heartbeat)
	defer idle.Stop()
	for {
		p.follower.Arm()
		ended := p.ended.Load()
		if pause := p.drain(p.store.Next()); pause > 0 {
			p.follower.Disarm() // messages published during the pause are sent after it
			select {
			case <-time.After(pause):
				continue
			case <-p.done:
				return
			}
		}
		if ended {
			p.sendControl(AppendEndOfSession)
		}
		select {
		case <-p.follower.C:
		case <-p.wake:
		case <-idle.C:
			wait := p.config.Heartbeat - (time.Since(p.start) - time.Duration(p.lastSent.Load()))
			if wait <= 0 {
				wait = p.config.Heartbeat
				if !ended {
					p.sendControl(AppendHeartbeat)
				}
			}
			idle.Reset(wait)
		case <-p.done:
			return
		}
	}
}

// finish sends the remaining messages, and then End of Session if the session has ended.
func (p *Publisher) finish() {
	p.sending.Lock()
	p.quietUntil = 0
	p.sending.Unlock()
	p.drain(p.store.Next())
	for range endRepeats {
		if p.ended.Load() {
			p.sendControl(AppendEndOfSession)
		}
	}
}

// sendControl sends a packet without messages: a heartbeat or End of Session. It sends nothing
// while messages wait, because End of Session would then cut them off.
func (p *Publisher) sendControl(appendTo func(dst []byte, session Session, number uint64) []byte) {
	p.sending.Lock()
	defer p.sending.Unlock()
	if p.reader.Number() >= p.store.Next() && !p.muted() {
		p.send(appendTo(p.buf[:0], p.config.Session, p.reader.Number()), 0)
	}
}

func (p *Publisher) muted() bool { return p.config.Muted != nil && p.config.Muted() }

// maxDirectMessages is the highest number of new messages that sendDirect sends on the goroutine
// that writes to the store. With the default packet size, they fill only a few packets.
const maxDirectMessages = 64

// sendDirect is the fast path, which sends a few new messages on the goroutine that writes to the
// store. That is cheaper than the two wake-ups that are needed to run the Publisher's goroutine. It
// reports whether no new message is left to send.
func (p *Publisher) sendDirect() bool {
	if !p.sending.TryLock() {
		return false
	}
	defer p.sending.Unlock()
	next := p.store.Next()
	if next-p.reader.Number() > maxDirectMessages || p.pause() > 0 {
		return false
	}
	for p.reader.Number() < next {
		before := p.reader
		packet, count, err := fill(p.buf[:0], p.config.Session, &p.reader, p.config.MaxPacket, MaxCount)
		if count == 0 || err != nil && !errors.Is(err, feed.ErrNotYet) {
			p.reader = before
			return false
		}
		sent, failed := p.sender.express(packet)
		if !sent {
			p.reader = before // the Publisher's goroutine will send this packet
			return false
		}
		p.sendErrors.Add(uint64(failed))
		p.noteSent(next)
	}
	return true
}

// noteSent updates the counters after a packet was sent. If the packet had no receiver, it starts a
// pause, and skips all messages below the given feed number. Those messages must have been
// published before the packet was sent. The caller holds p.sending.
func (p *Publisher) noteSent(next uint64) {
	p.packets.Add(1)
	now := time.Since(p.start)
	p.lastSent.Store(int64(now))
	p.quietUntil = 0
	if !p.sender.heard() {
		p.quietUntil = now + unheardPause
		if p.reader.Number() < next {
			p.reader = p.store.NewReader(next)
		}
		p.unheard.Add(p.reader.Number() - p.next.Load())
	}
	p.next.Store(p.reader.Number())
}

// pause returns how much longer the Publisher must pause, because it is muted or its last packet
// had no receiver. The caller holds p.sending.
func (p *Publisher) pause() time.Duration {
	if p.muted() {
		return unheardPause
	}
	if p.quietUntil == 0 {
		return 0
	}
	return max(0, p.quietUntil-time.Since(p.start))
}

// drain sends all messages below the given feed number, and returns 0. It skips messages that the
// store has dropped. If a packet has had no receiver, drain stops, and returns how long to wait
// before the next attempt.
func (p *Publisher) drain(next uint64) (pause time.Duration) {
	for sent := 1; ; sent++ {
		p.sending.Lock()
		pause = p.pause()
		if pause > 0 || p.reader.Number() >= next {
			p.sending.Unlock()
			return pause
		}
		packet, count, err := fill(p.buf[:0], p.config.Session, &p.reader, p.config.MaxPacket, MaxCount)
		if count > 0 {
			p.send(packet, next)
		}
		if errors.Is(err, feed.ErrDropped) {
			first := p.store.First()
			p.skipped.Add(first - p.reader.Number())
			p.reader = p.store.NewReader(first)
			p.next.Store(first)
		}
		p.sending.Unlock()
		if sent%burstPackets == 0 {
			time.Sleep(burstPause)
		}
	}
}

// send sends a packet to all destinations. If the packet has no receiver, the Publisher skips all
// messages below the given feed number, which must already be published. The caller holds
// p.sending.
func (p *Publisher) send(packet []byte, next uint64) {
	p.sendErrors.Add(uint64(p.sender.send(packet)))
	p.noteSent(next)
}
