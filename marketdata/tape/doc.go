// Package tape formats the feed as text. AppendLine writes one line for each message. Ladder draws
// a book and its last trades as a screen for a terminal. Both only format the data of package
// depth, and do no I/O.
package tape
