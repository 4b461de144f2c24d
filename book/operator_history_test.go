package book

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"exchange/internal/testnet"
)

func takeOverAt(ns uint64) *Command {
	return new(AsTakeOver(Command{Kind: Tick, Code: NewHistory, InSeq: ns}))
}

// tradeOnce enters a sell order of the OUCH session that can trade at once, and returns the events.
func tradeOnce(m *Market, userRefNum uint32) []Event {
	return m.Apply(&Command{Kind: Enter, Session: asideOUCH, Protocol: OUCH, Epoch: 1, InSeq: uint64(userRefNum),
		ClientID: NumberID(userRefNum), Instrument: 1, Side: Sell, Price: 5, Qty: 1}, nil)
}

func TestATakeOverUsesNoIDAgain(t *testing.T) {
	at := time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC)
	orders, matches := map[uint64]bool{}, map[uint64]bool{}
	// The test continues the same state in four ways: at the lost site without a takeover, by two
	// different takeovers, and by a takeover with a wrong clock.
	for _, history := range []time.Time{{}, at, at.Add(time.Second), time.Unix(1, 0)} {
		m := asideMarket(NewestVersion)
		if !history.IsZero() {
			m.Apply(takeOverAt(uint64(history.UnixNano())), nil)
			if events := tradeOnce(m, 3); !m.Halted() || events[0].Kind != Rejected {
				t.Fatalf("%v: the market is not halted: %v", history, events)
			}
			m.Apply(&Command{Kind: TradingAction, Code: StateTrading}, nil)
		}
		for number := uint32(4); number < 9; number++ {
			tradeOnce(m, number)
			if orders[LastOrderID(m)] || matches[m.LastMatch()] || max(LastOrderID(m), m.LastMatch()) >= 1<<53 {
				t.Errorf("%v: order %d or trade %d was used before, or is too high", history, LastOrderID(m), m.LastMatch())
			}
			orders[LastOrderID(m)], matches[m.LastMatch()] = true, true
		}
		loaded, err := RestoreMarket(m.limits, m.AppendSnapshot(nil))
		if err != nil || loaded.Hash() != m.Hash() {
			t.Fatalf("%v: the snapshot has another state: %v", history, err)
		}
		if loaded.Orders() != 7 || loaded.Trades() != 5 {
			t.Errorf("%v: %d orders and %d trades are counted, want 7 and 5", history, loaded.Orders(), loaded.Trades())
		}
	}
}

func TestATakeOverRefusesOldSequenceNumbers(t *testing.T) {
	m := asideMarket(NewestVersion)
	m.Apply(takeOverAt(1), nil)
	for _, logon := range []struct {
		number uint64
		answer byte
	}{{3, MsgLogout}, {90_000, MsgLogout}, {1, MsgLogon}} {
		events := m.Apply(&Command{Kind: Logon, Session: asideFIX, Protocol: FIX, InSeq: logon.number, Seconds: 30}, nil)
		at := slices.IndexFunc(events, func(e Event) bool { return e.Kind == SessionMessageSent })
		if at < 0 || events[at].Code != logon.answer || logon.answer == MsgLogon && events[at].OutSeq != 1 {
			t.Errorf("a Logon with the number %d gets %v", logon.number, events)
		}
	}
}

func TestATakeOverChangesNothingUnderOlderRules(t *testing.T) {
	m := asideMarket(VenueVersion)
	m.Apply(takeOverAt(1), nil)
	if m.Halted() || LastOrderID(m) != 2 {
		t.Errorf("halted %v, last order %d", m.Halted(), LastOrderID(m))
	}
}

func TestTakeOversSoonAfterAnotherOneUseOtherIDs(t *testing.T) {
	var last [2]uint64
	for i := range last {
		m, at := asideMarket(NewestVersion), time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC)
		m.Apply(takeOverAt(uint64(at.UnixNano())), nil)
		m.Apply(takeOverAt(uint64(at.Add(time.Duration(i+1)*time.Minute).UnixNano())), nil)
		last[i] = LastOrderID(m)
	}
	if apart := max(last[0], last[1]) - min(last[0], last[1]); apart < 60e6 {
		t.Errorf("two takeovers from one state, a minute apart, begin %d ids apart", apart)
	}
}

// The test continues the market from random earlier states, by a restore or a takeover, while the
// clock advances. No order id or match number may occur twice.
func TestNoHistoryUsesAnIDAgain(t *testing.T) {
	if err := playHistories(); err != nil {
		t.Error(err)
	}
}

func playHistories() error {
	for seed := range uint64(testnet.Share(2000)) {
		r := rand.New(rand.NewPCG(seed, 79))
		m, now := asideMarket(NewestVersion), time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC)
		orders, matches, states := map[uint64]bool{}, map[uint64]bool{}, [][]byte{m.AppendSnapshot(nil)}
		for number := uint32(3); number < 15; number++ {
			if r.IntN(2) == 0 {
				m, _ = RestoreMarket(m.limits, states[r.IntN(len(states))])
				now = now.Add(time.Duration(1+r.Int64N(1<<r.IntN(24))) * time.Second)
				mark := Command{Kind: Tick, Code: NewHistory, InSeq: uint64(now.UnixNano())}
				m.Apply(oneOf(r, &mark, new(AsTakeOver(mark))), nil)
				m.Apply(&Command{Kind: TradingAction, Code: StateTrading}, nil)
				if all := m.Actions(nil); len(all) == 0 || all[len(all)-1].Verb != "new-history" {
					return fmt.Errorf("seed %d: the audit log has %v", seed, all)
				}
			}
			tradeOnce(m, number)
			if orders[LastOrderID(m)] || matches[m.LastMatch()] || m.LastMatch() >= 1<<53 {
				return fmt.Errorf("seed %d: order %d or its trade was used before, or is too high", seed, LastOrderID(m))
			}
			orders[LastOrderID(m)], matches[m.LastMatch()] = true, true
			states = append(states, m.AppendSnapshot(nil))
		}
	}
	return nil
}

func TestATakeOverIsNoLogout(t *testing.T) {
	for rules, want := range map[byte]uint8{IsolationVersion: LoggedOut, NewestVersion: 0} {
		m := asideMarket(rules)
		m.Apply(takeOverAt(1), nil)
		if s := m.Session(asideFIX); s.Connected || s.Flags&LoggedOut != want {
			t.Errorf("under rules %d the session is %+v", rules, s)
		}
	}
}
