package book

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"exchange/internal/testnet"
)

// piecesFlow sends random requests to a market whose sweeps end one order in each piece. It records
// the commands in the sequence in which that market has executed them.
type piecesFlow struct {
	*turnFlow
	reports  reportsByOrder
	executed []Command
	waiting  map[requestKey]Command
	waited   map[place]int
}

func (f *piecesFlow) send(c Command) {
	// The sequence of execution is read from the answers, and an OUCH Replace may have none.
	if c.Kind == Describe || c.Kind == Replace && c.Protocol == OUCH {
		return
	}
	c.Time, c.Conditions = f.now, c.Conditions&^Described
	if c.Kind == Enter || c.Kind == Replace {
		f.waiting[keyOf(c.Session, &c.ClientID)] = c
	} else if c.Kind != Tick {
		f.executed = append(f.executed, c)
	}
	events := f.m.Apply(&c, nil)
	f.reports.note(f.m, events)
	for _, e := range events {
		key := keyOf(e.Session, &e.ClientID)
		if request, waits := f.waiting[key]; waits {
			f.executed = append(f.executed, request)
			delete(f.waiting, key)
		}
	}
	if r := f.m.waiting.named(c.Session, &c.ClientID); r != nil {
		f.waited[r.place]++
	}
}

// massCancel sends a mass cancel. It first lets the firm's earlier requests and all half-matched
// orders finish, because a mass cancel in the middle of a request has no place in a sequence.
func (f *piecesFlow) massCancel() {
	session := oneOf(f.r, "A", "B", "C")
	number, _ := f.m.SessionByName(session)
	isMatching := func(n uint16) bool {
		b := &f.m.venue.of[n].backlog
		return f.m.orders.firstQueued(n) != 0 || b.prices != 0 || b.retry != [2]bool{}
	}
	for f.m.waiting.ofFirm[f.m.Session(number).Participant].len != 0 || slices.ContainsFunc(f.m.matching.busy, isMatching) {
		f.line("tick")
	}
	f.line(fmt.Sprintf("%s mass-cancel m%d %s %s", session, f.step, oneOf(f.r, "session", "participant"),
		oneOf(f.r, "", "", "buy", "sell", "ABC")))
}

// comparePieces returns an error if an order gets other reports than with mass cancels in one
// piece.
func comparePieces(t *testing.T, seed uint64, behaviour int, waited map[place]int) error {
	f := &piecesFlow{newTurnFlow(t, seed, behaviour), reportsByOrder{}, nil, map[requestKey]Command{}, waited}
	f.do = f.send
	f.say("rules ABC collar=900", "limits THIRD max_open_orders=12 max_position=90")
	f.symbols = f.symbols[:1]
	if !f.hasFunds && !f.hasRate { // without limits, the instruments do not depend on each other
		f.say("limits THIRD")
		f.symbols = append(f.symbols, "XYZ")
	}
	f.m.work.atOnce, f.m.shares.parts = MaxFillsAtOnce, endless
	whole := restored(t, f.limits, f.m)
	whole.work.left, whole.work.command, whole.work.saved = 1<<30, 1<<30, 1<<30
	whole.sweeps.piece, f.m.sweeps.sizes = 1<<30, sizes{piece: 1, look: 1, end: 1}
	if seed%3 != 0 {
		f.m.work = whole.work
	}
	for f.step = range 1500 {
		switch k, side := f.r.IntN(100), f.r.IntN(2); {
		case k < 40:
			f.request()
		case k < 85:
			f.line(fmt.Sprintf("%s enter q%d %v 3@%d %s post", oneOf(f.r, "A", "B", "C"), f.step, Side(side),
				96+4*side+f.r.IntN(5), oneOf(f.r, f.symbols...)))
		case k < 89:
			f.massCancel()
		case k < 90:
			f.m = restored(t, f.limits, f.m)
		default:
			f.line("tick")
		}
	}
	for f.m.Unfinished() != 0 {
		f.line("tick")
	}
	want := reportsByOrder{}
	for _, c := range f.executed {
		whole.sessions.All[c.Session].NextIn = c.InSeq
		want.note(whole, whole.Apply(&c, nil))
	}
	for _, c := range f.executed {
		key := fmt.Sprintf("session %d, %q", c.Session, c.ClientID[:NumberedLen])
		if !slices.Equal(f.reports[key], want[key]) {
			return fmt.Errorf("%s:\n%s\nshould be\n%s", brief(c), strings.Join(f.reports[key], "\n"), strings.Join(want[key], "\n"))
		}
	}
	if !maps.EqualFunc(f.reports, want, slices.Equal) || len(f.waiting) != 0 || whole.Volume() == 0 {
		return fmt.Errorf("the drop copies differ, %d requests have no answer, or nothing has traded", len(f.waiting))
	}
	return nil
}

func TestMassCancelsInPiecesLookLikeOnePiece(t *testing.T) {
	if !testnet.Long {
		t.Skip("it takes seconds, and runs with the tag long")
	}
	waited := map[place]int{}
	for seed := range testnet.Share(uint64(192)) {
		if err := comparePieces(t, seed, NewestVersion, waited); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
	if waited[behindWalks] < 100 || waited[behindMatching] < 100 {
		t.Errorf("too few requests have waited: %v", waited)
	}
	if comparePieces(t, 1, TurnsVersion, waited) == nil {
		t.Error("the comparison does not notice that cancelled orders count in cluster version 15")
	}
}
