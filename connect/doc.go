// Package connect logs a Go program on to the exchange over FIX or OUCH, and keeps it logged on at
// one replica after another. It keeps this contract:
//
//  1. A request that the session has taken is executed once, or the program is told that it was
//     not, or that this is unknown.
//  2. A running program gets each report once and in order, also across a reset of the sequence
//     numbers.
//  3. A program that restarts from its saved state misses no report. It may get again those that it
//     handled after the state was saved. Without a state, it skips reports only if it asks to.
//  4. Reading never waits for writing, and memory is bounded: Do waits for a slow connection, and a
//     full store refuses the next request.
//  5. A failure that lasts is visible in Session.Err, and is retried with growing pauses.
//  6. The session leaves a replica as soon as the cluster finds that replica silent. For that, it
//     keeps a standby connection at another of its addresses.
//
// This program continues where its last run has ended:
//
//	session, err := connect.FIX(ctx, connect.Options{
//		Addresses: addresses, Credentials: credentials, OnReceived: book, StateFile: "fix.state",
//	})
//	if err != nil {
//		return err
//	}
//	defer session.Close()
//	session.Do(func(i *fix.Initiator, now int64) { taken = i.NewOrderSingle(now, &order) != 0 })
//
// # Requests
//
// A FIX request is refused with the sequence number 0, and an OUCH request with an error. Any other
// request is taken when Do, or the callback that made it, has returned. If a reset or a restore
// makes its fate unknown, the program gets fix.Received.InDoubt or Options.OnSessionEnd. Give each
// FIX request a ClOrdID that you have not used within eight trading days.
//
// # Reports
//
// Rules 2 and 3 cover the reports that the exchange still has. After a reset, those are fills,
// cancels and the like, but not the answers to requests. Over OUCH, a restart that meets a reset is
// exact only for executions. A restore can make earlier reports void (fix.Received.NewHistory).
//
// The packages fix and ouch have the messages and the session rules. This package adds the
// connections, the clock and the state file.
package connect
