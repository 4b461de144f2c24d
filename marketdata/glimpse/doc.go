// Package glimpse sends a snapshot of the order books over SoupBinTCP to subscribers that join
// late. The snapshot ends with the feed number (the sequence number in the market data feed) at
// which the subscriber continues.
//
// Each login gets its own SoupBinTCP stream, which starts at sequence number 1 and contains:
//
//  1. the latest System Event;
//  2. each instrument's Stock Directory and Trading Action messages, and in a call phase its
//     Auction Collar and Imbalance messages;
//  3. an Add Order message for each resting order, in order of priority;
//  4. End of Snapshot, with the first feed number to apply after the snapshot.
//
// Then the session ends. A client that has already subscribed to the feed drops the messages below
// that feed number.
//
// The matching engine does no work for a snapshot, because the books are built from the feed.
package glimpse
