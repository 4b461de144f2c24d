// Package ledger answers queries for a participant's statements: the changes of its balances
// (ledger rows), and the fills and ended orders of its REST session. The newest rows come from the
// live market. Everything else comes from segment files, which a background goroutine builds by
// replaying the replica's journal and daily records (docs/decisions/0046-ledger-and-fees.md).
//
//	reader := ledger.NewReader(source)
//	go reader.Run(ctx)
//	page, err := reader.List(look, ledger.Query{Participant: "FIRM1", Limit: 100})
//
// An item is one stored row, fill or order. A segment holds the items that a range of log entries
// has produced. Within a segment, the items are grouped into partitions by participant, list and
// filter values, and each partition is ordered by a sort key. A hole is a range of log entries that
// no segment covers.
//
// These files answer queries:
//
//	rows.go       defines a ledger row and its id.
//	takeovers.go  keeps row ids unique across a takeover.
//	reader.go     finds ledger rows in the live market and in the segments.
//	web.go        finds fills and ended orders.
//	store.go      makes a query wait until its segments are built.
//	search.go     merges the matching items of several partitions.
//	polls.go      handles a poll whose cursor is older than the records.
//
// These files build and store the segments:
//
//	items.go      defines lists, partitions and the encoding of items.
//	segment.go    defines a segment and its buffer in memory, the memtable.
//	file.go       writes and reads a segment file.
//	catalog.go    tracks all segments and their partitions.
//	builder.go    replays the log to build segments.
//	gaps.go       decides whether a hole makes a query fail.
//	collector.go  turns the results of a replayed command into items.
//
// web_accounts.go selects the orders and fills of one account.
package ledger

import (
	"cmp"
	"fmt"
	"iter"
	"strconv"
	"strings"

	"exchange/book"
)

// ID identifies a ledger row, and is the same at every replica. Later rows have higher ids. The ids
// of rows that were lost in a restore or a takeover are not reused. No row has the zero ID.
type ID struct {
	Index uint64
	Part  uint32
}

// ID returns the id under which clients see the row.
func (r *Row) ID() ID { return ID{r.Index + r.skipped, r.Part} }

// rawID returns a row's id without the offset that takeovers add (takeovers.go).
func rawID(r *book.LedgerRow) ID { return ID{r.Index, r.Part} }

func (id ID) sortKey() sortKey { return sortKey{id.Index, uint64(id.Part)} }

func (id ID) String() string { return fmt.Sprintf("%d-%d", id.Index, id.Part) }

// ParseID parses an id in the format that ID.String writes, such as "1207-2".
func ParseID(text string) (_ ID, valid bool) {
	first, second, _ := strings.Cut(text, "-")
	index, wrongIndex := strconv.ParseUint(first, 10, 64)
	part, wrongPart := strconv.ParseUint(second, 10, 32)
	return ID{index, uint32(part)}, wrongIndex == nil && wrongPart == nil && index != 0
}

func (id ID) before(other ID) bool {
	return cmp.Or(cmp.Compare(id.Index, other.Index), cmp.Compare(id.Part, other.Part)) < 0
}

// Row is a ledger row with the names of its participants, so that it can be shown without access to
// the market. Owner is the name of the row's Participant, and Other is the name of its
// Counterparty.
type Row struct {
	book.LedgerRow
	Owner, Other string
	// skipped is the offset that takeovers add to the row's id (takeovers.go).
	skipped uint64
}

// Named copies a row of the market's last command, and adds the names of its participants.
func Named(m *book.Market, r *book.LedgerRow) Row {
	return Row{*r, m.Participant(r.Participant), m.Participant(r.Counterparty), Skipped(m)}
}

// RowsOf yields the ledger rows that the given events have caused, each with the index of its
// event. The events must be from the market's last command. They may be only a part of that
// command's events, because a replay delivers a large command in several steps.
func RowsOf(m *book.Market, events []book.Event) iter.Seq2[int, *book.LedgerRow] {
	return func(yield func(int, *book.LedgerRow) bool) {
		var at map[cause]int
		for row := range book.AccountsOf(m).Rows() {
			if at == nil {
				at = causesIn(events)
			}
			if i, found := at[cause{row.Match, row.Cancel}]; found && !yield(i, row) {
				return
			}
		}
	}
}

// cause identifies the trade or trade cancel that has produced a ledger row. The zero value stands
// for a change record, such as a deposit.
type cause struct {
	match  uint64
	cancel bool
}

func causesIn(events []book.Event) map[cause]int {
	at := map[cause]int{}
	for t := range book.TradesIn(events) {
		at[cause{t.First.Match, t.First.Kind == book.TradeCancelled}] = t.At
	}
	for i := range events {
		if events[i].Kind == book.RecordDone {
			at[cause{}] = i
		}
	}
	return at
}
