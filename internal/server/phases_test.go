package server

import (
	"fmt"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/config"
)

// calendarConfig returns a configuration with one instrument that trades from 09:30 to 16:00 in New
// York, with opening and closing auctions.
func calendarConfig(beginsAt string) *config.Config {
	cfg := scheduledConfig(beginsAt)
	cfg.Calendars = []config.Calendar{{Name: "NY", OpeningCall: "09:00", Continuous: "09:30", ClosingCall: "15:50",
		Close: "16:00", Weekdays: []string{"Mon-Fri"}, Holidays: []string{"2026-12-03"}}}
	cfg.Instruments = []config.Instrument{config.NewInstrument("ABC", "0.01", 1)}
	cfg.Instruments[0].InstrumentRules = config.InstrumentRules{Calendar: "NY", DynamicCorridor: "5%", WideCorridor: "10%", RandomEndSeconds: 30}
	return cfg
}

// order submits a day order of the first session, and lets the leader propose once.
func (s *scheduled) order(side book.Side, ticks int64) {
	if !s.r.market.Session(1).Connected {
		s.r.entry.Submit(&book.Command{Kind: book.Logon, Session: 1, InSeq: s.r.market.Session(1).NextIn, Seconds: 30, Protocol: book.FIX})
		s.propose()
	}
	session := s.r.market.Session(1)
	s.r.entry.Submit(&book.Command{Kind: book.Enter, Session: 1, Epoch: session.Epoch, InSeq: session.NextIn, Instrument: 1,
		Side: side, Price: ticks, Qty: 1, ClientID: clientID(fmt.Sprint(s.r.market.Index()))})
	s.propose()
}

func (s *scheduled) expectPhase(phase book.TradingPhase, trades uint64, open int) {
	s.t.Helper()
	for range 3 {
		s.turns()
		s.wall += int64(100 * time.Millisecond)
	}
	if m := s.r.market; m.PhaseStatus(1).Phase != phase || m.Trades() != trades || m.Resting() != open {
		s.t.Fatalf("at %v: %v, %d trades, %d open orders; want %v, %d, %d", time.Unix(0, s.wall).UTC(),
			m.PhaseStatus(1).Phase, m.Trades(), m.Resting(), phase, trades, open)
	}
}

// inClosingCall returns a leader whose instrument is in its closing call, with two orders that
// cross.
func inClosingCall(t *testing.T, cfg *config.Config) *scheduled {
	s := newScheduled(t, cfg)
	s.order(book.Buy, 1000)
	s.at("01 15:50")
	s.order(book.Sell, 1000) // the closing call begins just before this order
	s.expectPhase(book.PhaseClosingCall, 0, 2)
	return s
}

func TestInstrumentsFollowTheirCalendar(t *testing.T) {
	cfg := calendarConfig("22:00")
	s := inClosingCall(t, cfg)
	s.at("01 16:00")
	s.lead(cfg, cfg, cfg)
	s.expectPhase(book.PhaseClosingCall, 0, 2) // the call continues until its random end
	for _, c := range []struct {
		when  string
		phase book.TradingPhase
	}{
		{"01 16:01", book.PhaseClosed}, {"02 09:00", book.PhaseOpeningCall}, {"02 09:31", book.PhaseContinuous},
		{"03 12:00", book.PhaseClosed}, {"04 12:00", book.PhaseContinuous}, {"05 12:00", book.PhaseClosed},
	} {
		s.at(c.when)
		s.expectPhase(c.phase, 1, 0)
	}
}

func TestTheClosingAuctionComesBeforeTheNextDay(t *testing.T) {
	s := inClosingCall(t, calendarConfig("16:00"))
	s.at("01 16:00")
	s.expect("DAY0000002")
	s.expectPhase(book.PhaseClosed, 1, 0)
}

// If the cluster was down at the close, the previous day's orders must not trade afterwards. That
// holds whether or not a time for the change of the trading day is configured.
func TestAClusterThatWasDownOverTheClose(t *testing.T) {
	for _, beginsAt := range []string{"", "16:00"} {
		cfg := calendarConfig(beginsAt)
		s := inClosingCall(t, cfg)
		s.at("02 12:00")
		s.lead(cfg, cfg, cfg)
		s.expectPhase(book.PhaseContinuous, 0, 0)
	}
}

func TestOneClockDoesNotCloseAnInstrument(t *testing.T) {
	cfg := calendarConfig("")
	s := newScheduled(t, cfg)
	s.order(book.Buy, 1000)
	s.at("01 17:00")
	s.clocksDiffer = true
	s.order(book.Sell, 1000)
	if s.r.market.Trades() != 0 || s.r.market.Resting() != 1 {
		t.Fatalf("%d trades and %d open orders while the close waits for clocks", s.r.market.Trades(), s.r.market.Resting())
	}
	s.clocksDiffer = false
	s.expectPhase(book.PhaseClosed, 0, 0)
}

func TestAVolatilityCallEndsOrAsksForAnOperator(t *testing.T) {
	s := newScheduled(t, calendarConfig(""))
	cross := func(ticks int64, times ...string) {
		s.order(book.Buy, ticks)
		s.order(book.Sell, ticks)
		for _, when := range times {
			s.at(when)
			s.turns()
		}
		s.r.phases.update(s.r.market, s.mono, true)
	}
	cross(1000)
	cross(1080, "01 12:03", "01 12:06")
	s.expectPhase(book.PhaseContinuous, 2, 0)
	cross(2000, "01 12:09", "01 12:12", "01 15:00")
	s.expectPhase(book.PhaseVolatilityCall, 2, 2)
	if p := s.r.phases; p.NeedOperator != 1 || fmt.Sprint(p.First) != "[ABC]" || p.String() != "1 volatility call" {
		t.Errorf("the status is %+v", p.PhasesStatus)
	}
}
