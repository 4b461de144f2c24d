package book

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"exchange/book/internal/risk"
)

func (s *story) phase(word string) TradingPhase {
	at := slices.Index([]string{"continuous", "closed", "opening", "closing", "intraday"}, word)
	if at < 0 {
		s.t.Fatalf("unknown phase %q", word)
	}
	return TradingPhase(at)
}

// venueRecord parses a line of a golden test file that sets a calendar or limits, or cancels a
// trade. It returns nil for any other line.
func (s *story) venueRecord(words []string) Record {
	r := map[string]Record{"calendar": CalendarChange{}, "rules": InstrumentRules{}, "limits": ParticipantRules{},
		"cancel-trade": TradeCancel{}, "protect": SessionProtection{}}[words[0]]
	if r == nil {
		return nil
	}
	v, fields := reflect.New(reflect.TypeOf(r)).Elem(), reflect.VisibleFields(reflect.TypeOf(r))
	first := cmp.Or(map[string]string{"cancel-trade": "match=", "protect": "session="}[words[0]], "name=")
	for _, word := range append([]string{first + words[1]}, words[2:]...) {
		key, value, _ := strings.Cut(word, "=")
		at := slices.IndexFunc(fields, func(f reflect.StructField) bool { return f.Tag.Get("record") == key })
		if at < 0 {
			s.t.Fatalf("unknown word %q", word)
		}
		if field := v.FieldByIndex(fields[at].Index); field.Kind() == reflect.String {
			field.SetString(value)
		} else if field.Kind() == reflect.Bool {
			field.SetBool(s.number(value) != 0)
		} else {
			field.Set(reflect.ValueOf(s.number(value)).Convert(field.Type()))
		}
	}
	return v.Interface().(Record)
}

// lead sets the time to the second in words[0], and applies the phase commands that a leader would
// propose at that time.
func (s *story) lead(words []string) (events []Event) {
	s.now = int64(s.number(words[0])) * second
	for _, c := range s.m.AppendPhaseCommands(nil, s.now, time.UTC, 1) {
		events = append(events, s.apply(c)...)
	}
	return events
}

// venueEvent formats an auction's indicative price, result or timing, or a trading state outside
// continuous trading. It returns an empty string for any other event.
func (s *story) venueEvent(e *Event) string {
	var what string
	switch {
	case e.Kind == Indicated || e.Kind == Uncrossed:
		what = fmt.Sprintf("%+v", e.Indication())
	case e.Kind == CallTimed:
		timing := e.CallTiming()
		timing.EndsAt /= second
		what = fmt.Sprintf("%+v", timing)
	case e.Kind == TradingStateChanged && e.TradingPhase() != PhaseContinuous:
		what = fmt.Sprintf("%v halted=%v", e.TradingPhase(), e.Halted())
	default:
		return ""
	}
	return fmt.Sprintf("%v %c %s %s [feed %d %c]", e.Kind, e.Code, s.m.Instrument(e.Instrument).Symbol, what, e.FeedSeq, e.Feed)
}

func (s *story) exposure() (out string) {
	for n := uint16(1); int(n) <= s.m.NumParticipants(); n++ {
		x := s.m.Exposure(n)
		out += fmt.Sprintf("%s orders=%d open=%d traded=%d %+v\n", s.m.Participant(n), x.OpenOrders, x.OpenValue, x.DayValue, s.m.Position(n, 1))
	}
	return out
}

// checkExposure recomputes the risk totals from the open orders. It returns an error if they differ
// from the running totals that the method expose maintains.
func (m *Market) checkExposure() error {
	type counts struct {
		open   risk.Sum
		orders int64
	}
	type holding struct {
		day         *tradingDay
		participant uint16
		side        uint8
	}
	accounts, open, special := make([]counts, m.NumParticipants()+1), map[holding]int64{}, map[*tradingDay]int{}
	for slot := range m.orders.All {
		o := m.order(slot)
		participant, v := m.sessions.All[o.Session].Participant, m.venue.of[o.Instrument]
		accounts[participant].orders++
		accounts[participant].open.Add(m.openValue(o))
		open[holding{v, participant, o.Side}] += int64(o.Open) * m.ref.Instruments[o.Instrument].Lot
		if forAuction(o.tif()) || o.conditions()&(PostOnly|PostOnlySlide) != 0 {
			special[v]++
		}
	}
	for participant, want := range accounts {
		if a := &m.ledger.accounts[participant]; want != (counts{a.open, a.orders}) {
			return fmt.Errorf("participant %d has %+v, counted are %+v", participant, want, a)
		}
	}
	for h, want := range open {
		if is := h.day.positions.Get(h.participant).Open[h.side]; is != want || special[h.day] != h.day.postOnly+h.day.auctionOnly {
			return fmt.Errorf("participant %d has %d open, counted are %d; or its instrument's counts are wrong", h.participant, want, is)
		}
	}
	return nil
}
