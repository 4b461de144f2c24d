// Package feed stores the messages of the market data feed by feed number. The replica's loop is
// the store's only writer. Each MoldUDP64 publisher and each client connection reads the store.
//
// The state machine assigns the feed numbers, which begin at 1 and have no gaps. The message with a
// given feed number has the same bytes on every replica, and replicas verify that by comparing
// Store.HashAt.
//
// The writer takes no lock and never waits. Published data never changes, so readers need no lock
// either. A reader loads an atomic count of messages, and reads only the messages below that count.
package feed
