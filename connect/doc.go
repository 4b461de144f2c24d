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
// A request is refused if too many are unanswered, or if the session has ended. An OUCH request
// before the account's first login gets ouch.ErrNoNumber: send it again when the session is up. A
// request that was taken has these outcomes:
//
//   - After a failover, or a restart from the saved state, it gets its answer.
//   - If it is unanswered at a reset of the sequence numbers, a FIX request gets its answer or the
//     order's status (150=I). A FIX cancel that was executed just before the reset can get its
//     report (150=4), and then an OrderCancelReject for its repetition. An OUCH request goes to
//     OnSessionEnd.
//   - If it is unanswered at a restore, or cannot be repeated safely, its fate is unknown. That is
//     so, for example, if its connection began before yesterday.
//   - If its order has already ended, a FIX request gets an OrderCancelReject. An OUCH request gets
//     nothing but the report that has ended the order.
//   - If another program has used its UserRefNum, it gets a Rejected with ouch.RejectOther.
//   - If it is unanswered at Close, Session.Err counts it, and a saved state keeps it.
//
// A request does not expire. So a restarted program may send old orders and quotes, unless it
// cancels them.
//
// A request that a callback makes leaves when that callback returns. Session.Do waits only for the
// running callback, so a program can pull its quotes while the fills of a sweep still arrive. If
// the callbacks of two sessions must call each other's Do, use a goroutine for one direction.
//
// # Reports
//
// Rules 2 and 3 cover the reports that the exchange still has. After a reset, those are fills,
// cancels and the like, but not the answers to requests. Over OUCH, a restart that meets a reset is
// exact only for executions. A restore can make earlier reports void (fix.Received.NewHistory).
//
// After a reset, every program gets the fills and cancels that it had not confirmed, also with
// Options.AdoptNumbers. After a restore, an OUCH session reads the restored reports from their
// start. It drops the executions and acceptances up to the program's latest ones, and other reports
// may come again.
//
// A FIX program that needs SetDecimals calls it in OnReceived for the Logon (r.Is("A")), which
// precedes all reports.
//
// # The saved state
//
// With Options.StateFile, each Do or callback that makes a request causes a save, and each save
// writes all unanswered requests. So enter a basket in one call, and otherwise keep at most a few
// hundred requests unanswered. When a save rewrites the file, the request waits for two syncs.
//
// The session creates further files beside the state file, or beside its target if the name is a
// symbolic link. So give a container the folder, and not the file alone. On Windows, a virus
// scanner may open the file while the session runs.
//
// After a power cut of the program's host, the state file may be older than the last save. More
// reports then come again, the requests that their callbacks made may have been executed, and the
// last requests may never be sent. To avoid that, keep the state in the program's own database:
//
//  1. Create the session with NewOUCH, or with NewFIX and Options.AdoptNumbers.
//  2. Call the initiator's RestoreState before Session.Run.
//  3. Store the result of the initiator's AppendState together with each report that the program
//     books, and at the end of each Do. No fill then comes twice.
//  4. If storing fails in a callback, end the program with os.Exit. During a panic, another
//     goroutine could still store the newer state.
//
// # Standby connections
//
// A slow disk, a quiet market, a busy program and a stall of all replicas move no session to its
// standby connection. Before a move, the program finishes the callbacks of its current read, which
// has up to 32 KiB of reports. Requests that it makes meanwhile arrive only after the move.
//
// A session has no standby connection, and leaves a silent replica after Options.Silence, if:
//
//   - only the leader serves clients;
//   - no TCP address leads to another replica, because shared memory has no standby connections;
//   - the session's allowed networks have grown since the logon;
//   - the other replicas are at a connection limit;
//   - the standby connection's own replica has failed within the last 3 s;
//   - the session has just moved twice in quick succession. It then waits for up to 5 s.
//
// The packages fix and ouch have the messages and the session rules. This package adds the
// connections, the clock and the state file.
package connect
