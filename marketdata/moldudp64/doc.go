// Package moldudp64 implements MoldUDP64 1.00, which carries the feed in UDP datagrams. Each
// datagram has the session id and the feed number of its first message.
//
// As in the specification, a packet is a datagram, and a block is a message with its length. A line
// is one replica's copy of the feed, which other exchanges call feed A or feed B. All lines carry
// the same messages, but may pack them differently. So receivers count messages and not packets.
//
// A publisher never waits for a receiver. Receivers request lost messages by feed number from a
// request server.
package moldudp64
