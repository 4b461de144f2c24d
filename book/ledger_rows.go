package book

import "iter"

// Each change of a balance is a LedgerRow. The rows follow from the log, and are no part of the
// state: no snapshot and no hash has them. A market remembers the newest rows that it has made
// itself, and a replay of the log gives all others.

// LedgerKind says why a balance has changed.
type LedgerKind uint8

// The kinds of rows. The fee that a trade cancel returns is a LedgerFee too.
const (
	LedgerDeposit LedgerKind = 1 + iota
	LedgerWithdrawal
	LedgerTransfer
	LedgerTrade
	LedgerFee
	LedgerTradeCancel
)

func (k LedgerKind) String() string {
	return [...]string{"", "deposit", "withdrawal", "transfer", "trade", "fee", "trade cancel"}[k]
}

// LedgerRow is a change of one balance.
type LedgerRow struct {
	// Index is that of the command, and Part counts its rows from 1. Together they name the row.
	Index uint64
	Part  uint32
	Kind  LedgerKind
	// Cancel: the row takes a trade back, or its fee.
	Cancel bool
	// Counterparty is the other participant of a LedgerTransfer.
	Participant, Counterparty uint16
	// Instrument, Match and OrderID are those of a trade. The payee of its fees has no OrderID.
	Instrument     uint16
	Match, OrderID uint64
	// TransferID is that of a deposit, a withdrawal or a transfer.
	TransferID string
	// Time is in ns since the Unix epoch.
	Time     int64
	Currency string
	// Balance is the participant's after the Amount, which is negative if the participant gives it.
	Amount, Balance Amount
}

const (
	// keptRows is how many rows a market remembers, and more if its last command has made more.
	keptRows    = 1 << 16
	rowsInChunk = 1 << 9
)

// newestRows has rows in their order, in chunks that are full but for the last one.
type newestRows struct {
	chunks [][]LedgerRow
	// restored is the Index up to which a snapshot stood for the rows. lost has, by participant,
	// the Index of the newest row that has gone since; lost[0] has that of all participants.
	restored uint64
	lost     []lostRows
	// index and time are those of the command that makes rows, and parts counts them.
	index uint64
	time  int64
	parts uint32
}

// lostRows has the Index of the newest row that has gone: of any kind, and of a transfer.
type lostRows struct{ any, transfer uint64 }

// begin is called before a command makes rows.
func (n *newestRows) begin(index uint64, time int64) {
	if index != n.index {
		n.index, n.time, n.parts = index, time, 0
	}
}

// add returns the next row, in which only Index, Part and Time are set.
func (n *newestRows) add() *LedgerRow {
	if len(n.chunks) == 0 || len(n.chunks[len(n.chunks)-1]) == rowsInChunk {
		n.grow()
	}
	last := &n.chunks[len(n.chunks)-1]
	*last = (*last)[:len(*last)+1]
	n.parts++
	row := &(*last)[len(*last)-1]
	row.Index, row.Part, row.Time = n.index, n.parts, n.time
	return row
}

// grow adds an empty chunk, in the memory of the oldest one if that may go.
func (n *newestRows) grow() {
	var chunk []LedgerRow
	for len(n.chunks) > keptRows/rowsInChunk && n.chunks[0][rowsInChunk-1].Index != n.index {
		chunk = n.chunks[0]
		n.chunks = append(n.chunks[:0], n.chunks[1:]...)
		for i := range chunk {
			n.lose(&chunk[i])
		}
	}
	clear(chunk)
	if chunk == nil {
		chunk = make([]LedgerRow, 0, rowsInChunk)
	}
	n.chunks = append(n.chunks, chunk[:0])
}

func (n *newestRows) lose(row *LedgerRow) {
	for len(n.lost) <= int(row.Participant) {
		n.lost = append(n.lost, lostRows{})
	}
	for _, l := range [...]*lostRows{&n.lost[0], &n.lost[row.Participant]} {
		l.any = max(l.any, row.Index)
		if row.TransferID != "" {
			l.transfer = max(l.transfer, row.Index)
		}
	}
}

func (n *newestRows) len() int {
	if len(n.chunks) == 0 {
		return 0
	}
	return (len(n.chunks)-1)*rowsInChunk + len(n.chunks[len(n.chunks)-1])
}

func (n *newestRows) at(i int) *LedgerRow { return &n.chunks[i/rowsInChunk][i%rowsInChunk] }

// of yields the rows of the last command, which has an index.
func (n *newestRows) of(index uint64) iter.Seq[*LedgerRow] {
	return func(yield func(*LedgerRow) bool) {
		for i := n.len() - int(n.parts); index == n.index && i < n.len() && yield(n.at(i)); i++ {
		}
	}
}

// newest yields a participant's rows, or only its transfers, the newest first; 0: everybody's. It
// has all whose Index is above after.
func (n *newestRows) newest(participant uint16, transfers bool) (rows iter.Seq[*LedgerRow], after uint64) {
	after = n.restored
	if int(participant) < len(n.lost) {
		if l := n.lost[participant]; transfers {
			after = max(after, l.transfer)
		} else {
			after = max(after, l.any)
		}
	}
	return func(yield func(*LedgerRow) bool) {
		for i := n.len() - 1; i >= 0 && n.at(i).Index > after; i-- {
			row := n.at(i)
			if (participant == 0 || row.Participant == participant) && (!transfers || row.TransferID != "") &&
				!yield(row) {
				return
			}
		}
	}, after
}

// forget gives up the rows that name a participant whose number goes to another one.
func (n *newestRows) forget(participant uint16) {
	for i := range n.len() {
		if row := n.at(i); row.Participant == participant || row.Counterparty == participant {
			n.lose(row)
		}
	}
}
