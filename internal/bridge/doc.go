// Package bridge publishes a cluster's trades, order events, phases and reference data to a stream
// of NATS JetStream: each once, and in the order of the log. The messages are in
// docs/reference/generated/bridge-schemas.md, and the reasons in docs/decisions/0036-bridge.md.
//
//	err := bridge.Run(ctx, bridge.Options{Replicas: []string{"10.0.0.2:9152"}, URL: "nats://10.0.0.9:4222"})
//
// # Flow
//
//  1. stream.go: the last message of the stream has its position in the log. An empty stream begins
//     with a kept day (first_day.go), if it is new or an operator asks for that (refill.go).
//  2. source.go: a replica that does not lead sends a market from before that position, and then
//     its entries. The bridge executes them (records.Follower).
//  3. encoder.go, reference.go, ledger.go: the events become messages (message.go). A message
//     depends only on the log, so every bridge makes the same ones.
//  4. publisher.go: messages that the stream has are dropped. Each other message names the sequence
//     number that the stream must have before it, so NATS refuses it if the stream has changed.
//     After any failure the publisher reads the stream's last message again.
//  5. report.go: the bridge tells a replica how far the stream is complete, for `exchange status`.
//
// Steps 2 and 3 run in one goroutine, and step 4 in another (bridge.go). A bridge keeps no state of
// its own. connect.go has the connection to NATS, and identity.go chooses which cluster is read.
package bridge
