package leader

import (
	"exchange/book"
	"exchange/internal/planted"
)

// The market divides large work, such as a mass cancel or a large order, into pieces. It does one
// piece for each Tick that the leader proposes. The leader paces these Ticks, so that other
// commands come first:
//
//  1. Take returns the leader's own commands before a piece: closes, cancels for disconnected
//     sessions, and the next day.
//  2. When a piece is due, one entry of clients' commands may still go before it.
//  3. After a piece, the leader pauses for as long as the piece took, so that clients get their
//     share of the loop.
//  4. While clients' commands are held back, nobody can cancel an order. So a piece makes no trades
//     in continuous trading during that time.

const (
	// shortestPause and longestPause are the limits of the pause between two pieces, in ns. A piece
	// that seems to take longer than longestPause has waited for a disk or for the other replicas.
	shortestPause, longestPause = int64(150_000), int64(20_000_000)
)

// pieceStage is the progress of the next piece. The stages follow each other in the order of the
// constants.
type pieceStage uint8

const (
	pausing pieceStage = iota
	// A piece that is due is proposed as soon as no client's command waits. It becomes overdue
	// after clients have had one entry, and then goes before their commands.
	due
	overdue
	proposed
	applied
)

// pieceWatch decides when the next piece is proposed.
type pieceWatch struct {
	stage pieceStage
	// The field began is the time when the last piece was proposed, and nextAt is the time when the
	// pause after that piece ends. Both are in monotonic ns.
	began, nextAt int64
}

// watch makes the next piece due when the pause has ended, but only if mayAddOutput is true. It is
// called in each turn in which the market has unfinished work. There is no pause while a new day is
// opening, because no client can be served then.
func (p *pieceWatch) watch(now int64, mayAddOutput, opening bool) {
	if p.stage == applied {
		p.stage = pausing
		p.nextAt = now + min(max(now-p.began, shortestPause), longestPause)
	}
	if p.stage == pausing && mayAddOutput && (now >= p.nextAt || opening) {
		p.stage = due
	}
}

// rest resets the stage, unless a proposed piece is still to be applied. It is called in each turn
// in which the market has no unfinished work.
func (p *pieceWatch) rest() {
	if p.stage != proposed {
		p.stage = pausing
	}
}

// tickApplied is called for each applied Tick. Any Tick continues the market's work, so it counts
// as the proposed piece.
func (p *pieceWatch) tickApplied() {
	if p.stage == proposed {
		p.stage = applied
	}
}

// OfferPiece is called when the loop has taken all commands for an entry. If a piece is due and the
// entry is empty, it puts the piece's Tick into c and returns true. If a piece is due and the entry
// is not empty, Take returns the piece for the next entry.
func (l *Leader) OfferPiece(emptyEntry bool, c *book.Command) bool {
	if l.pieces.stage != due {
		return false
	}
	l.pieces.stage = overdue
	if emptyEntry {
		l.takePiece(c)
	}
	return emptyEntry
}

// takePiece puts the Tick for the next piece into c, and marks the piece as proposed.
func (l *Leader) takePiece(c *book.Command) {
	l.pieces.stage = proposed
	l.pieces.began = l.r.Monotonic()
	m := l.r.Market()
	holdsClients := !l.ready && !planted.Bug("pieces trade before what is overdue") ||
		(l.AwaitsDay(m) || l.AwaitsClocks()) && !planted.Bug("pieces trade while a day is due")
	*c = book.Command{Kind: book.Tick}
	if holdsClients && m.Behaviour() >= book.TurnsBehaviour {
		*c = book.PieceWithoutTrades()
	}
}
