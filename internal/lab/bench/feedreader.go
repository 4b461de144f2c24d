package bench

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"time"

	"exchange/internal/cluster"
	"exchange/marketdata/itch"
	"exchange/marketdata/moldudp64"
)

// feedQuiet is how long nothing may come before the feed of a round is held to be over.
const feedQuiet = 20 * time.Millisecond

// feedReader reads a replica's feed. Its answers are the messages that add an order.
type feedReader struct {
	*pipeline
	added func(number uint64) // if not nil, gets the feed number of each answer on a MoldUDP64 line
}

// drain reads until nothing comes for a while.
func (r *feedReader) drain() error {
	defer r.renewDeadline()
	for {
		_ = r.conn.SetReadDeadline(time.Now().Add(feedQuiet))
		if _, _, err := r.receive(r.answers); errors.Is(err, os.ErrDeadlineExceeded) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

// openSoup reads a replica's feed over SoupBinTCP, for one round: it sends no heartbeats.
func openSoup(replica cluster.Replica) (*feedReader, error) {
	c, err := dialSoup(replica.ITCH, nil, "bench", "")
	if err != nil {
		return nil, err
	}
	c.answers = c.count(func(m []byte) (bool, error) { return m[0] == itch.AddOrder, nil })
	return &feedReader{pipeline: c.pipeline}, nil
}

// listenToLine opens the port to which a replica sends its MoldUDP64 line.
func listenToLine(replica cluster.Replica) (*net.UDPConn, error) {
	address, _, _ := strings.Cut(replica.Mold, ",")
	conn, err := net.ListenPacket("udp", address)
	if err != nil {
		return nil, fmt.Errorf("receive the line of replica %d: %w", replica.ID, err)
	}
	return conn.(*net.UDPConn), nil
}

// openLine reads a replica's MoldUDP64 line.
func openLine(replica cluster.Replica) (*feedReader, error) {
	conn, err := listenToLine(replica)
	if err != nil {
		return nil, err
	}
	_ = conn.SetReadBuffer(4 << 20)
	r, next := &feedReader{pipeline: newPipeline(conn)}, uint64(0)
	r.answers = func(datagram []byte) (added, done int, err error) {
		p, err := moldudp64.Parse(datagram)
		for number := p.Number; err == nil; number++ {
			m, ok := p.Next()
			if !ok {
				break
			}
			if number >= next && m[0] == itch.AddOrder {
				added++
				if r.added != nil {
					r.added(number)
				}
			}
			next = max(next, number+1)
		}
		return added, len(datagram), err
	}
	return r, nil
}
