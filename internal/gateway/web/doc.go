// Package web is order entry over REST and WebSocket, in the format of Coinbase Exchange.
// docs/reference/rest.md is the manual, and openapi.json describes the routes. The package keeps
// no data that another replica lacks: orders and fills are in the book, and the messages of the
// channel user are made of the session's reports.
//
// # The way of one order
//
//  1. gateway.go: the web port gives the request to Handle, in the connection's goroutine.
//  2. login.go checks TLS, the key, the signature and the rate.
//  3. params.go reads the JSON, and new_order.go makes a book.Command of it.
//  4. sequencing.go puts the command into the inbox, which FIX and OUCH use too, and waits. The
//     replica's loop notes the result when it applies the command, and hands it over when the
//     entry is released.
//  5. objects.go writes the order, or errors.go the refusal.
//
// orders.go has the routes that create and cancel, lists.go and accounts.go those that read, and
// products.go the names of instruments. user.go is the WebSocket channel, and user_messages.go
// makes its messages. A read first waits until the replica has applied all that was decided
// (sequencing.go), and a list takes turns with other lists (list_turns.go). paging.go says where
// a page ends, and paging_trail.go notices a client that drops a part of a page. ids.go has the ids
// of accounts and those in paths, ccxt.go what ccxt alone needs, and counts.go the figures for
// /metrics. fees.go has the fee rates, and ledger.go the ledger and the transfers. dropped.go has
// the orders and fills that have left the book, and horizon.go the limits of a replica that has no
// records of them. customers.go has the accounts of orders.
package web
