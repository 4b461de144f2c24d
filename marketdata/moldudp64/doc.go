// Package moldudp64 is MoldUDP64 1.00: the feed in UDP datagrams. Each datagram has the name of its
// session and the number of its first message.
//
//	packet.go        the packets: AppendHeader, AppendMessage, Parse, Request
//	packetizer.go    fills a packet from the store
//	publisher.go     Publisher: one line. It sends packets, heartbeats and the end of the session,
//	                 but no packets while nobody receives them
//	sender_*.go      a line's sockets; multicast_unix.go their options for groups
//	requests.go      Requests: answers requests for lost messages; RequestServer is its socket
//	receiver.go      Receiver: merges lines and finds gaps; it has no socket
//	rerequest.go     how a Receiver requests lost messages
//
// The specification's terms: a packet is a datagram, a block is a message with its length. A line
// is one of the streams of packets with the same messages (A and B, one from each replica). Lines
// may divide the messages into packets differently, so receivers count messages, not packets.
//
// A publisher never waits for a receiver. Receivers request lost messages by number from a request
// server.
package moldudp64
