// Package ring connects a program on a replica's host to order entry through shared memory. The
// connection carries the bytes of FIX or of OUCH, exactly as a TCP connection does, and an order is
// answered in microseconds. It needs Linux, and a replica with the setting gateway.rings.
//
// Dial returns a net.Conn, so an initiator that was written for TCP works unchanged. A program that
// has a core to spare polls with TryRead and TryWrite instead, which never wait and never allocate.
//
//	conn, err := ring.Dial(ctx, "/run/exchange/replica-1.ouch.sock")
//	if err != nil {
//		return err
//	}
//	defer conn.Close()
//	if conn.Leader() != conn.Replica() {
//		// Orders are taken here too, but those at the leader are answered sooner.
//	}
//
// docs/connect/rings.md describes the setting. This package's README.md has the format, for clients
// in other languages.
package ring
