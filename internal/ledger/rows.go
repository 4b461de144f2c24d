// Package ledger reads what statements need: the changes of balances that a market makes
// (book.LedgerRow), and the fills and ended orders of web sessions. The newest come from the live
// market. All others come from files that are derived from the records, in which the items of one
// participant lie together (docs/decisions/0046-ledger-and-fees.md).
//
//	reader := ledger.NewReader(source)
//	go reader.Run(ctx)
//	page, err := reader.List(look, ledger.Query{Participant: "FIRM1", Limit: 100})
//
// Queries:
//
//	rows.go       a row with its names and its id; the rows of a replay's step
//	takeovers.go  how ids jump at a takeover
//	reader.go     a query for rows, and its answer from the live market and the files
//	web.go        queries for fills and ended orders
//	store.go      a query waits until the files have come far enough
//	search.go     the first items of a list in one direction
//	polls.go      a poll whose cursor is older than the records
//
// The files:
//
//	items.go      the lists, their keys, and the bytes of an item
//	segment.go    the items of some entries, and their draft in memory
//	file.go       a segment on the disk
//	shelf.go      all segments, and which of them have a key
//	maker.go      the goroutine that replays the records
//	gaps.go       holes that wait for the records, for an archive or for room
//	collector.go  the items of a replayed command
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

// ID names a row at every replica. Later rows have higher ids. A restore or a takeover does not
// give out those of lost rows again. The zero ID is no row's.
type ID struct {
	Index uint64
	Part  uint32
}

// ID returns the id of the row.
func (r *Row) ID() ID { return ID{r.Index + r.skipped, r.Part} }

// placeOf returns a row's place in the log.
func placeOf(r *book.LedgerRow) ID { return ID{r.Index, r.Part} }

func (id ID) place() place { return place{id.Index, uint64(id.Part)} }

func (id ID) String() string { return fmt.Sprintf("%d-%d", id.Index, id.Part) }

// ParseID is the inverse of String.
func ParseID(text string) (_ ID, valid bool) {
	first, second, _ := strings.Cut(text, "-")
	index, wrongIndex := strconv.ParseUint(first, 10, 64)
	part, wrongPart := strconv.ParseUint(second, 10, 32)
	return ID{index, uint32(part)}, wrongIndex == nil && wrongPart == nil && index != 0
}

func (id ID) before(other ID) bool {
	return cmp.Or(cmp.Compare(id.Index, other.Index), cmp.Compare(id.Part, other.Part)) < 0
}

// Row is a row that needs no market any more. Owner and Other are the names of its Participant and
// of its Counterparty.
type Row struct {
	book.LedgerRow
	Owner, Other string
	skipped      uint64 // see takeovers.go
}

// Named returns a copy of a row of a market's last command, with the names.
func Named(m *book.Market, r *book.LedgerRow) Row {
	return Row{*r, m.Participant(r.Participant), m.Participant(r.Counterparty), Skipped(m)}
}

// RowsOf yields the rows that belong to some events of a market's last command, each with the index
// of its event. A replay may give a command's events in several steps.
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

// cause is a trade or its cancel. The zero cause is a change record.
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
