package tcp

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"exchange/rdmaio"
)

// The protocol has four kinds of frame. The writer, which is the process that dials, sends a hello,
// and the region's owner sends an answer. After that, the writer sends requests and the owner sends
// responses. Field sizes are in bytes, and all integers are little-endian.
//
//	hello     magic 4, version 1, from 1, to 1, pd 1, incarnation 8, length of name 1, cluster name
//	answer    verdict 1, length of text 1, current 2, unused 4, incarnation 8, region size 8, epoch 8, text
//	request   kind 1, last 1, length (upper 2, lower 4), offset 8, epoch 8, the data of a WRITE
//	response  kind 1, unused 3, length 4, value 8, the data of a READ
//
// A WRITE that is longer than maxPiece is sent as several requests, and the field "last" is 1 only
// in the final request. A READ is one request, which gets as many tellData responses as it needs.
// Requests are executed in order. The field "value" of a tellDone response is the count of work
// requests completed on this connection. While a long WRITE is arriving, the owner repeats the same
// count as a sign of life.
//
// Both bytes of the field "current" are 1 in a welcome, which says that the owner knows all kinds
// of request and response. A writer refuses an owner that sends a 0 there.
//
// The field "epoch" is not Config.Epoch. It changes when write permission is revoked, and the owner
// refuses a WRITE that has an old value.
const (
	magic   = uint32(0x51_4d_44_52)
	version = 1

	helloBytes    = 17
	answerBytes   = 32
	requestBytes  = 24
	responseBytes = 16
)

// These are the verdicts in the answer to a hello.
const (
	welcome = iota
	notYet  // the acceptor has no queue pair yet, or its pair belongs to another incarnation of the dialer
	refused // the hello is not acceptable, and the answer's text says why
)

// These are the kinds of request.
const (
	askWrite = 1 + iota
	askRead
	askPing // answered with tellDone, but not counted as a request
	askBye  // the dialing process is closing
	// askQuietWrite is an unsignaled WRITE. If it succeeds, it gets no response of its own, and the
	// count in a later response includes it.
	askQuietWrite
)

// These are the kinds of response.
const (
	tellDone = 1 + iota
	tellData
	tellDenied
	tellEpoch
	tellBye
	tellWord // the word of queuePair.Reply, which answers no request
)

type hello struct {
	from, to    rdmaio.NodeID
	pd          rdmaio.PD
	incarnation uint64
	cluster     string
}

func (h *hello) encode() []byte {
	b := make([]byte, helloBytes, helloBytes+len(h.cluster))
	binary.LittleEndian.PutUint32(b, magic)
	b[4], b[5], b[6], b[7] = version, byte(h.from), byte(h.to), byte(h.pd)
	binary.LittleEndian.PutUint64(b[8:], h.incarnation)
	b[16] = byte(len(h.cluster))
	return append(b, h.cluster...)
}

func readHello(r io.Reader) (h hello, err error) {
	var b [helloBytes]byte
	if _, err = io.ReadFull(r, b[:]); err != nil {
		return h, err
	}
	if binary.LittleEndian.Uint32(b[:]) != magic {
		return h, errors.New("the greeting is not from a member of a cluster")
	}
	if b[4] != version {
		return h, fmt.Errorf("it has version %d of the protocol, this process has %d: run the same release for both",
			b[4], version)
	}
	h = hello{
		from: rdmaio.NodeID(b[5]), to: rdmaio.NodeID(b[6]), pd: rdmaio.PD(b[7]),
		incarnation: binary.LittleEndian.Uint64(b[8:]),
	}
	name := make([]byte, b[16])
	if len(name) > maxMemoryName {
		return h, fmt.Errorf("its cluster name has %d bytes", len(name))
	}
	_, err = io.ReadFull(r, name)
	h.cluster = string(name)
	return h, err
}

type answer struct {
	verdict                  byte
	current                  bool // the owner knows all kinds of request and response
	incarnation, size, epoch uint64
	text                     string
}

func (a *answer) encode() []byte {
	text := a.text[:min(len(a.text), 255)]
	b := make([]byte, answerBytes, answerBytes+len(text))
	b[0], b[1] = a.verdict, byte(len(text))
	if a.current {
		b[2], b[3] = 1, 1
	}
	binary.LittleEndian.PutUint64(b[8:], a.incarnation)
	binary.LittleEndian.PutUint64(b[16:], a.size)
	binary.LittleEndian.PutUint64(b[24:], a.epoch)
	return append(b, text...)
}

func readAnswer(r io.Reader) (a answer, err error) {
	var b [answerBytes]byte
	if _, err = io.ReadFull(r, b[:]); err != nil {
		return a, err
	}
	a = answer{
		verdict:     b[0],
		current:     b[2] == 1 && b[3] == 1,
		incarnation: binary.LittleEndian.Uint64(b[8:]),
		size:        binary.LittleEndian.Uint64(b[16:]),
		epoch:       binary.LittleEndian.Uint64(b[24:]),
	}
	text := make([]byte, b[1])
	_, err = io.ReadFull(r, text)
	a.text = string(text)
	return a, err
}

type request struct {
	kind, last byte
	length     uint64 // 48 bits on the wire, because a READ may be as long as a region
	offset     uint64
	epoch      uint64
}

func (q *request) put(b []byte) {
	b[0], b[1] = q.kind, q.last
	binary.LittleEndian.PutUint16(b[2:], uint16(q.length>>32))
	binary.LittleEndian.PutUint32(b[4:], uint32(q.length))
	binary.LittleEndian.PutUint64(b[8:], q.offset)
	binary.LittleEndian.PutUint64(b[16:], q.epoch)
}

func takeRequest(b []byte) request {
	return request{
		kind: b[0], last: b[1],
		length: uint64(binary.LittleEndian.Uint16(b[2:]))<<32 | uint64(binary.LittleEndian.Uint32(b[4:])),
		offset: binary.LittleEndian.Uint64(b[8:]), epoch: binary.LittleEndian.Uint64(b[16:]),
	}
}

type response struct {
	kind   byte
	length uint32
	value  uint64
}

func (r response) put(b []byte) {
	b[0], b[1], b[2], b[3] = r.kind, 0, 0, 0
	binary.LittleEndian.PutUint32(b[4:], r.length)
	binary.LittleEndian.PutUint64(b[8:], r.value)
}

func takeResponse(b []byte) response {
	return response{kind: b[0], length: binary.LittleEndian.Uint32(b[4:]), value: binary.LittleEndian.Uint64(b[8:])}
}
