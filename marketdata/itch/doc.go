// Package itch implements NASDAQ TotalView-ITCH 5.0, the message format of the market data feed. It
// also encodes the state machine's events as ITCH messages.
//
// Integers are big-endian. Text is left-aligned and padded with spaces. Prices have four bytes, and
// are in units of 1/10,000 unless the instrument has its own decimals. Times are in nanoseconds
// since midnight UTC. A message contains neither its length nor its feed number, because SoupBinTCP
// and MoldUDP64 provide both.
//
// The package uses ITCH's terms. A stock is an instrument, and its locate code is its number in the
// feed. A quantity in shares is the number of lots times the lot size. An order reference
// identifies an order at its place in the queue, so an order gets a new reference whenever it loses
// its time priority.
package itch
