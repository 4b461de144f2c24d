package ownfile

import (
	"fmt"
	"slices"
	"testing"

	"exchange/book"
	"exchange/internal/apikey"
	"exchange/internal/config"
	"exchange/internal/reference"
)

// filedMarket is a market that a file has bootstrapped.
type filedMarket struct {
	*book.Market
	t    *testing.T
	cfg  config.Config
	file *File
}

func newFiledMarket(t *testing.T, instruments int) *filedMarket {
	m := &filedMarket{t: t, cfg: config.Default()}
	m.cfg.Limits.Orders, m.cfg.Limits.ClientIDs = 100, 100
	for n := range instruments {
		m.cfg.Instruments = append(m.cfg.Instruments, config.NewInstrument(fmt.Sprint("S", n), "0.01", int64(1)))
	}
	m.Market = book.InitialMarket(m.cfg.BookLimits())
	m.Apply(&book.Command{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour(), ClientID: book.MakeClientID("DAY1")}, nil)
	m.file = m.newFile()
	file := m.file.file.Load()
	state, err := m.file.readState(file.Data)
	if err != nil {
		t.Fatal(err)
	}
	changes := state.Follow(*file)
	reference.MarkFiled(changes, m.cfg.ID)
	for _, c := range changes {
		m.change(c.Records()...)
	}
	m.Apply(&book.Command{Kind: book.SystemEvent, Code: book.StartOfSystemHours}, nil)
	m.compared(m.file)
	return m
}

func (m *filedMarket) newFile() *File {
	look := func(f func(*book.Market)) error {
		f(m.Market)
		return nil
	}
	return New(Replica{Config: &m.cfg, Look: look, FollowOperators: func() {}, DropFileLogins: func() {}})
}

func (m *filedMarket) change(records ...book.Record) {
	for _, record := range records {
		parts, _ := m.AppendRecord(nil, record, 0)
		for _, c := range parts {
			for _, e := range m.Apply(&c, nil) {
				m.file.NoteChange(&e)
				if e.Kind == book.RecordRefused {
					m.t.Fatalf("%+v: %v", record, e.Reason)
				}
			}
		}
	}
	m.file.PublishRevision(m.Market)
}

// compared returns a file's status after its next comparison, with the lists sorted.
func (m *filedMarket) compared(f *File) string {
	if err := f.compare(f.file.Load(), m.cfg.ID); err != nil {
		m.t.Fatal(err)
	}
	s := f.Status()
	return fmt.Sprint(slices.Sorted(slices.Values(s.First)), slices.Sorted(slices.Values(s.FirstUnfiled)))
}

func listing(symbol string, tick int64) book.Record {
	return book.InstrumentChange{InstrumentSpec: book.InstrumentSpec{Name: symbol, Tick: tick, Lot: 1}}
}

func TestASignUpCausesNoComparisonOfTheFile(t *testing.T) {
	m := newFiledMarket(t, 0)
	m.change(book.ParticipantChange{ParticipantSpec: book.ParticipantSpec{Name: "ANN"}}, apikey.New("ANN").Record(true, 0),
		book.ParticipantRules{Name: "ANN", ParticipantLimits: book.ParticipantLimits{MaxOpenOrders: 1}})
	if keys, all := m.file.changes.take(); all || len(keys) > 0 {
		t.Errorf("to compare: %v, all: %t", keys, all)
	}
}

func TestComparingTheChangedEntriesFindsWhatTheWholeFileWould(t *testing.T) {
	m := newFiledMarket(t, 2)
	firm, session, account := m.cfg.Participants[0], m.cfg.FIXSessions[0].Name(), m.cfg.OUCHAccounts[0].Username
	protection := book.ProtectionLimits{Window: 1e9, MaxQty: 1}
	before := m.compared(m.file)
	for _, records := range [][]book.Record{
		{listing("S0", 500)},
		{listing("S0", 100)},
		{book.InstrumentChange{Op: book.OpRemove, InstrumentSpec: book.InstrumentSpec{Name: "S1"}}},
		{listing("S1", 100)},
		{book.ParticipantRules{Name: firm, ParticipantLimits: book.ParticipantLimits{MaxOpenOrders: 1}}},
		{book.SessionProtection{Participant: firm, ProtectionLimits: protection}},
		{book.SessionProtection{Session: account, ProtectionLimits: protection}},
		{book.SessionChange{Op: book.OpRemove, SessionSpec: book.SessionSpec{Name: session}}},
		{book.Note{Name: "session A>B", Text: "0 3none"},
			book.SessionChange{SessionSpec: book.SessionSpec{Name: "A>B", Protocol: book.FIX, Participant: firm, Settings: "{}"}}},
		{book.Schedule{TimeZone: "Europe/Berlin", Reset: book.ResetDaily}},
		{book.ParticipantChange{Op: book.OpRemove, ParticipantSpec: book.ParticipantSpec{Name: firm}}},
	} {
		m.change(records...)
		got, want := m.compared(m.file), m.compared(m.newFile())
		if got != want || got == before {
			t.Errorf("after %+v:\n got %s\nwant %s\n was %s", records, got, want, before)
		}
		before = want
	}
}

func TestAComparisonAfterOneChangeDoesNotGrowWithTheFile(t *testing.T) {
	var counts []float64
	for _, instruments := range []int{200, 2000} {
		m, n := newFiledMarket(t, instruments), 0
		counts = append(counts, testing.AllocsPerRun(4, func() {
			n++
			m.change(listing(fmt.Sprint("N", n), 100))
			m.compared(m.file)
		}))
	}
	if counts[1] > 2*counts[0] {
		t.Errorf("allocations with 200 and with 2,000 instruments: %v", counts)
	}
}
