package leader

import (
	"exchange/book"
	"exchange/internal/planted"
)

// The market does large work in pieces, one with each Tick. Everything that is due comes before the
// next piece:
//
//  1. Take gives the leader's own commands first: the closes, the cancels of absent sessions, the
//     next day.
//  2. A piece that is due lets one entry of clients' commands pass.
//  3. After a piece, clients have the loop for at least as long as the piece took.
//  4. While clients' commands are held back, nobody can cancel. So those pieces make no trade in
//     continuous trading.

const (
	// shortestPause and longestPause bound the time between two pieces, ns. A piece that seems to
	// take longer has waited for a disk or for the other replicas.
	shortestPause, longestPause = int64(150_000), int64(20_000_000)
)

// pieceStage is how far the next piece has come.
type pieceStage uint8

const (
	pausing pieceStage = iota
	// due: the piece is proposed as soon as no client waits. overdue: clients have had their entry.
	due
	overdue
	proposed
	applied
)

// pieceWatch paces the pieces.
type pieceWatch struct {
	stage pieceStage
	// began is when the last piece was proposed, and nextAt when its pause ends; monotonic ns.
	began, nextAt int64
}

// watch is called in each turn in which the market has unfinished work. While a day opens no client
// can be served, so there is no pause.
func (p *pieceWatch) watch(now int64, mayAddOutput, opening bool) {
	if p.stage == applied {
		p.stage, p.nextAt = pausing, now+min(max(now-p.began, shortestPause), longestPause)
	}
	if p.stage == pausing && mayAddOutput && (now >= p.nextAt || opening) {
		p.stage = due
	}
}

// rest is called in each turn in which the market has no unfinished work.
func (p *pieceWatch) rest() {
	if p.stage != proposed {
		p.stage = pausing
	}
}

// tickApplied is called for each Tick. Any Tick may have been the piece.
func (p *pieceWatch) tickApplied() {
	if p.stage == proposed {
		p.stage = applied
	}
}

// OfferPiece is called when an entry is complete. If the entry is empty and a piece is due, it puts
// the piece into c and returns true. Otherwise a piece that is due is the next entry.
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

// takePiece puts the piece into c.
func (l *Leader) takePiece(c *book.Command) {
	l.pieces.stage, l.pieces.began = proposed, l.r.Monotonic()
	m := l.r.Market()
	holdsClients := !l.ready && !planted.Bug("pieces trade before what is overdue") ||
		(l.AwaitsDay(m) || l.AwaitsClocks()) && !planted.Bug("pieces trade while a day is due")
	*c = book.Command{Kind: book.Tick}
	if holdsClients && m.Behaviour() >= book.TurnsBehaviour {
		*c = book.PieceWithoutTrades()
	}
}
