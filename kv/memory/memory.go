// Package memory is how a client and a replica of the key-value store exchange messages: each
// writes into the other's memory, and polls its own. No socket and no goroutine is between them.
//
// Each side has Slots slots. The message with the number n is written into slot n % Slots, with one
// WRITE. It may become visible in any order, so it has a checksum:
//
//	u64 number << 16 | kind << 12 | length     written as one word, so it is never torn
//	u64 CRC32C of that word and the body
//	body
//
// little endian. A message is overwritten by the one Slots later, so nobody sends that before the
// answer to the first one has come.
//
// A client and a replica share their memory with nobody else: each pair of them is a cluster of its
// own to the provider (package rdmaio).
package memory

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"net"
	"sync/atomic"
	"unsafe"

	"exchange/consensus/replica"
	"exchange/rdmaio"
)

const (
	// Slots bounds the messages of one side under way.
	Slots = 32
	// KeySize is the length of a key, MaxValue that of the longest value.
	KeySize  = 16
	MaxValue = 1000
	// MaxBody is the longest body: a key and a value.
	MaxBody = KeySize + MaxValue

	header    = 16
	slotSize  = (header + MaxBody + 63) &^ 63
	domain    = rdmaio.PD(0)
	depth     = 256
	lookAhead = 4
)

// The two processes of a link.
const (
	Replica = 1
	Client  = 2
)

// Place is where the two find each other. The replica chooses it.
type Place struct {
	Cluster  string `json:"cluster"`
	Provider string `json:"provider"`
	Dir      string `json:"dir"`     // shm
	Replica  string `json:"replica"` // tcp, verbs: addresses of their memory
	Client   string `json:"client"`
}

// Link is one side's end. One goroutine at a time may use it.
type Link struct {
	provider rdmaio.Provider
	pair     rdmaio.QueuePair
	queue    rdmaio.CompletionQueue
	region   []byte
	local    []byte
	request  rdmaio.WorkRequest
	sent     int
	inARow   uint // messages that Receive has found without a miss
	// gathers: the provider keeps messages until the next Poll. unsent: it has some.
	gathers, unsent bool
	checked         [8 + MaxBody]byte // by Receive: it must not change any more
	failed          error
	done            [depth]rdmaio.Completion
	events          [4]rdmaio.AsyncEvent
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Open makes the end of the process with the id self.
func Open(p Place, self int) (l *Link, err error) {
	cfg := replica.Config{
		Cluster: p.Cluster, ID: self, Dir: p.Dir, Members: []replica.Member{{ID: Replica, Replication: p.Replica}, {ID: Client, Replication: p.Client}},
	}
	cfg.Provider.Name = p.Provider
	l = &Link{gathers: p.Provider != "shm"}
	l.provider, err = replica.OpenProvider(&cfg, 1, nil)
	if err != nil {
		return nil, err
	}
	if err = l.connect(rdmaio.NodeID(Replica + Client - self)); err != nil {
		l.Close()
		return nil, err
	}
	return l, nil
}

func (l *Link) connect(other rdmaio.NodeID) error {
	region, err := l.provider.Register(domain, Slots*slotSize)
	if err != nil {
		return err
	}
	l.region = region.Bytes()
	l.local, err = l.provider.AllocLocal(Slots * slotSize)
	if err != nil {
		return err
	}
	l.queue, err = l.provider.CreateCQ(depth)
	if err != nil {
		return err
	}
	l.pair, err = l.provider.Connect(other, domain, l.queue)
	return err
}

// Poll takes completions, and lets the other side write here as soon as it is connected. An error
// is final.
func (l *Link) Poll() (ready bool, err error) {
	l.unsent = false
	for _, e := range l.events[:l.provider.PollAsync(l.events[:])] {
		if e.Kind == rdmaio.PeerDown {
			l.fail(errors.New("the other side has ended"))
		}
	}
	for _, c := range l.done[:l.queue.Poll(l.done[:])] {
		if c.Status != rdmaio.Success {
			l.fail(fmt.Errorf("write to the other side's memory: status %d", c.Status))
		}
	}
	if l.failed == nil && l.pair.State() == rdmaio.StateReady && l.pair.Access() == 0 {
		if err := l.pair.ModifyAccess(rdmaio.RemoteWrite); err != nil && !errors.Is(err, rdmaio.ErrNotReady) {
			l.fail(err)
		}
	}
	return l.failed == nil && l.pair.State() == rdmaio.StateReady && l.pair.Access() != 0, l.failed
}

func (l *Link) fail(err error) {
	if l.failed == nil {
		l.failed = err
	}
}

// Body is where the body of the message with the number is prepared.
func (l *Link) Body(number uint64) []byte {
	at := int(number%Slots) * slotSize
	return l.local[at+header : at+header+MaxBody]
}

// Send writes a message into the other side's memory. Its body is the beginning of Body.
func (l *Link) Send(number uint64, kind byte, length int) error {
	at := int(number%Slots) * slotSize
	b := l.local[at : at+header+length]
	word := number<<16 | uint64(kind)<<12 | uint64(length)
	binary.LittleEndian.PutUint64(b, word)
	binary.LittleEndian.PutUint64(b[8:], word) // for a moment, so that the checksum is of one piece
	binary.LittleEndian.PutUint64(b[8:], uint64(crc32.Checksum(b[8:], castagnoli)))
	r := &l.request
	r.Opcode, r.Flags, r.RemoteOffset, r.Local = rdmaio.Write, rdmaio.Unsignaled, uint64(at), b
	l.sent++
	if l.sent%Slots == 0 { // so that the queue never fills
		r.Flags = 0
	}
	l.unsent = l.gathers
	return l.pair.PostSend(r)
}

// Unsent tells whether messages wait for the next Poll.
func (l *Link) Unsent() bool { return l.unsent }

// Receive appends the body of the message with the number to dst; false: it is not there yet.
func (l *Link) Receive(dst []byte, number uint64) (out []byte, kind byte, ok bool) {
	at := int(number%Slots) * slotSize
	word := atomic.LoadUint64((*uint64)(unsafe.Pointer(&l.region[at])))
	if word>>16 != number {
		l.inARow = 0
		return dst, 0, false
	}
	length := int(word & 0xfff)
	if length > MaxBody {
		return dst, 0, false
	}
	l.inARow++
	if l.inARow%lookAhead == 2 { // the next ones' memory comes while this one is read
		for ahead := range uint64(2 * lookAhead) {
			atomic.LoadUint64((*uint64)(unsafe.Pointer(&l.region[(number+1+ahead)%Slots*slotSize])))
		}
	}
	sum := atomic.LoadUint64((*uint64)(unsafe.Pointer(&l.region[at+8])))
	checked := l.checked[:8+length]
	binary.LittleEndian.PutUint64(checked, word)
	copy(checked[8:], l.region[at+header:])
	if sum != uint64(crc32.Checksum(checked, castagnoli)) {
		return dst, 0, false
	}
	return append(dst, checked[8:]...), byte(word>>12) & 0xf, true
}

// Close ends the link and frees its memory.
func (l *Link) Close() { _ = l.provider.Close() }

// FreeAddress finds a port of this host that nobody uses at present.
func FreeAddress(host string) (string, error) {
	l, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	if err != nil {
		return "", err
	}
	defer l.Close()
	return l.Addr().String(), nil
}
