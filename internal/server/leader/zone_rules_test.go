package leader

import (
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/replicaapi"
	"exchange/internal/schedule"
	"exchange/internal/server/peers"
)

// zoned is a market in a zone whose rules differ between its leaders.
type zoned struct {
	*alone
	rules *time.Location
}

// inZone returns a market whose first leader's clocks are two hours ahead of UTC. Its first date is
// Thursday, 1 January 1970.
func inZone(t *testing.T, day config.Day) *zoned {
	day.TimeZone = "Etc/GMT-3" // No other test uses it.
	rules, err := schedule.LoadZone(day.TimeZone)
	if err != nil {
		t.Fatal(err)
	}
	z := &zoned{newAlone(func(*book.Limits) {}), rules}
	z.setRules(2)
	z.await(t, "the market opens", z.Ready)
	z.record(t, day.Schedule())
	return z
}

// setRules replaces the cached zone, whose clocks are then so many hours ahead of UTC.
func (z *zoned) setRules(hours int) { *z.rules = *time.FixedZone("Etc/GMT-3", hours*3600) }

// failOver begins the leadership of a replica with other rules, which has loaded a snapshot.
func (z *zoned) failOver(t *testing.T, hours int) {
	t.Helper()
	limits := z.r.Config.BookLimits()
	restored, err := book.RestoreMarket(limits, z.market.AppendSnapshot(nil))
	if err != nil || restored.Hash() != z.market.Hash() {
		t.Fatalf("the snapshot differs: %v", err)
	}
	z.market = restored
	z.setRules(hours)
	z.Leader = New(z.r)
	z.Begin()
	z.await(t, "the leader is ready", z.Ready)
}

// at lets the leader work at a time since the first midnight in UTC.
func (z *zoned) at(since string) {
	d, _ := time.ParseDuration(since)
	z.now = int64(d)
	for range 300 {
		z.turn()
	}
}

func (z *zoned) wantDay(t *testing.T, since string, day uint64) {
	t.Helper()
	z.at(since)
	if got := z.market.DayNumber(); got != day {
		t.Errorf("at %s it is day %d, want %d", since, got, day)
	}
}

func (z *zoned) wantPhase(t *testing.T, since string, phase book.TradingPhase) {
	t.Helper()
	z.at(since)
	if got := z.market.PhaseStatus(1).Phase; got != phase {
		t.Errorf("at %s the phase is %v, want %v", since, got, phase)
	}
}

func TestOneDateHasOneRollover(t *testing.T) {
	z := inZone(t, config.Day{BeginsAt: "17:00"})
	z.wantDay(t, "15h", 2)
	z.failOver(t, 1)
	z.wantDay(t, "16h", 2)
	z.wantDay(t, "39h30m", 2)
	z.failOver(t, 2)
	z.wantDay(t, "39h31m", 3)

	z.failOver(t, 1)
	z.request(t, admin.ScheduledDay("EXTRA1"))
	z.wantDay(t, "39h40m", 4)
	z.wantDay(t, "40h", 4)
	z.wantDay(t, "64h", 5)
}

func TestAChangedScheduleBeginsADayOnTheSameDate(t *testing.T) {
	z := inZone(t, config.Day{BeginsAt: "17:00"})
	z.wantDay(t, "15h", 2)
	z.record(t, config.Day{BeginsAt: "17:00", TimeZone: "Europe/Berlin"}.Schedule())
	z.wantDay(t, "16h", 3)
	z.record(t, config.Day{BeginsAt: "17:30", TimeZone: "Europe/Berlin"}.Schedule())
	z.wantDay(t, "16h30m", 4)
}

func TestOneWeekHasOneReset(t *testing.T) {
	z := inZone(t, config.Day{BeginsAt: "17:00", WeekBegins: "Thursday"})
	session := z.market.SessionEntry(1).SessionSpec
	session.Reset = book.ResetWeekly
	z.record(t, book.SessionChange{SessionSpec: session, Op: book.OpChange})
	z.wantDay(t, "15h", 2)
	z.failOver(t, 1)
	z.enter(1, book.Command{Side: book.Buy, Type: book.Limit, TIF: book.Day, Price: 1000, Qty: 1})
	z.wantDay(t, "40h", 3)
	if z.market.Session(1).NextIn == 1 {
		t.Error("the session is reset on Friday too")
	}
	z.wantDay(t, "184h", 4)
	if z.market.Session(1).NextIn != 1 {
		t.Error("the session is not reset in the next week")
	}
}

// withCalendar gives the first instrument its calls at 08:50 and 17:00, each of ten minutes.
func withCalendar(t *testing.T) (*zoned, book.Calendar) {
	const minute, hour = 60, 3600
	k := book.Calendar{Name: "K", OpeningCall: 9*hour - 10*minute, Continuous: 9 * hour, ClosingCall: 17 * hour,
		Close: 17*hour + 10*minute}
	z := inZone(t, config.Day{})
	z.record(t, book.CalendarChange{Calendar: k}, book.InstrumentRules{Name: "ABC", Calendar: k.Name})
	z.wantPhase(t, "6h55m", book.PhaseOpeningCall)
	z.wantPhase(t, "7h", book.PhaseContinuous)
	return z, k
}

func TestNoChangeOfPhaseIsUndoneOrRepeated(t *testing.T) {
	z, _ := withCalendar(t)
	z.enter(1, book.Command{Side: book.Buy, Type: book.Limit, TIF: book.Day, Price: 1000, Qty: 1})
	z.failOver(t, 1)
	for _, since := range []string{"7h10m", "7h55m", "8h", "15h30m"} {
		z.wantPhase(t, since, book.PhaseContinuous)
	}
	if z.market.Resting() != 1 {
		t.Error("the day order has ended")
	}
	z.failOver(t, 2)
	z.wantPhase(t, "15h32m", book.PhaseClosed)
	z.failOver(t, 1)
	for _, since := range []string{"15h40m", "16h5m", "16h20m", "31h"} {
		z.wantPhase(t, since, book.PhaseClosed)
	}
	z.wantPhase(t, "31h55m", book.PhaseOpeningCall)
}

func TestAnOperatorsPhaseOutlastsALeaderWithOtherRules(t *testing.T) {
	z, _ := withCalendar(t)
	z.failOver(t, 1)
	z.request(t, book.Command{Kind: book.SetPhase, Instrument: 1, Code: byte(book.PhaseClosed)})
	for _, since := range []string{"7h10m", "7h55m", "8h10m"} {
		z.wantPhase(t, since, book.PhaseClosed)
	}
	z.failOver(t, 2)
	z.wantPhase(t, "9h", book.PhaseClosed)
	z.wantPhase(t, "15h5m", book.PhaseClosingCall)
}

func TestAnOperatorMovesThePhaseBack(t *testing.T) {
	z, _ := withCalendar(t)
	z.record(t, config.Day{TimeZone: "Europe/Berlin"}.Schedule())
	z.wantPhase(t, "7h10m", book.PhaseClosed)

	z, k := withCalendar(t)
	z.failOver(t, 1)
	k.OpeningCall, k.Continuous = k.OpeningCall+3600, k.Continuous+3600
	z.record(t, book.CalendarChange{Calendar: k})
	z.wantPhase(t, "7h10m", book.PhaseClosed)
}

// The files of `config init` name no schedule, and release 2.0.0 let apply store the zone Local.
func TestAStoredLocalZoneGetsItsName(t *testing.T) {
	host := schedule.LocalName
	defer func() { schedule.LocalName = host }()
	schedule.LocalName = func() string { return "Asia/Tokyo" }
	a := newAlone(func(*book.Limits) {})
	a.await(t, "the market opens", a.Ready)
	cfg := a.r.Config
	cfg.ID, cfg.Dir = 1, t.TempDir()
	monitor := peers.New(peers.Replica{Config: cfg, Log: a.r.Log, Plan: &peers.Plan{Plan: cfg.Schedule(), Silent: true},
		Status: func() *replicaapi.Status { return nil }})
	a.r.Peers = func() *peers.Monitor { return monitor }
	a.record(t, config.Day{BeginsAt: "22:00", TimeZone: schedule.LocalZone}.Schedule())
	a.runUntil(3)
	if s, _, _ := a.market.Schedule(); s.TimeZone != "Asia/Tokyo" || s.BeginsAt != "22:00" {
		t.Errorf("the schedule is %+v", s)
	}
}

func TestOnlyAClusterWithoutJournalsTakesARefusedZoneFromItsFiles(t *testing.T) {
	for durability, want := range map[string]string{config.Default().Durability: "UTC", "none": "EST"} {
		a := newAlone(func(*book.Limits) {})
		a.r.Config.Durability = durability
		a.withDay(config.Day{TimeZone: "EST"})
		a.runUntil(3)
		if s := a.ScheduleStatus(); s.TimeZone != want || s.FileDiffers != (want == "UTC") {
			t.Errorf("with durability %s: %+v", durability, s)
		}
	}
}
