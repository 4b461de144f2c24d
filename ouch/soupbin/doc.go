// Package soupbin implements SoupBinTCP 3.00. The server sends a stream of sequenced messages,
// which a client can continue on a new TCP connection. The client sends unsequenced messages. The
// server also accepts the login of version 4.1, which is five bytes longer.
//
// Server and Client are the two ends of a connection. Neither has a socket or a clock. The caller
// passes in the received bytes and the time, and gets back events and the bytes to send. Times are
// in nanoseconds, from any clock. If a server's clock is set, call Server.ClockStepped.
//
// # Terms
//
//   - A packet is the unit on the wire. It has a 2-byte length, a 1-byte type and a payload.
//   - A message is the payload of a data packet. The protocol on top of SoupBinTCP defines its
//     content.
//   - A sequenced message goes from the server to the client, and has a sequence number. The
//     sequence number is not sent. Both ends count messages, starting at the sequence number in
//     Login Accepted.
//   - A session is one stream of sequenced messages. Its id has up to 10 letters and digits.
//     Sequence numbers are unique within a session.
//
// # Use
//
// Each end sends a heartbeat when it has sent nothing for a second. It treats the connection as
// dead when it has received nothing for 15 seconds. A client can set a shorter timeout in
// Client.Silence.
//
// A server handles a connection in these steps:
//
//  1. Receive returns the event LoginRequested.
//  2. The caller checks the login, and calls Accept or Reject. Login.Decide has the rules for
//     session ids and sequence numbers.
//  3. The caller calls AppendSequenced for each message, and Tick about four times a second.
//  4. At the end of the day, the caller calls EndOfSession.
package soupbin
