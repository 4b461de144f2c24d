package book

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"exchange/book/internal/trades"
	"exchange/internal/testnet"
)

// savedBatches stands for a replica's archive of details.
type savedBatches map[DetailsBatch][]Details

// save must be called after each command.
func (s *savedBatches) save(m *Market) {
	if *s == nil {
		*s = savedBatches{}
	}
	batches, spilled, _ := m.details.Batches()
	for _, b := range batches[spilled:] {
		if (*s)[b] == nil {
			block, _ := m.details.AppendBlock(nil, b, 0, b.Len)
			(*s)[b] = DetailsInBlock(block)
		}
	}
}

func (s savedBatches) details(m *Market, number uint32) Details {
	if b, spilled := m.details.Spilled(number); spilled {
		return s[b][number-b.First]
	}
	d, _ := m.details.Get(number)
	return d
}

// floodDetails lets session B use so many details that all earlier ones leave memory.
func (s *story) floodDetails() {
	s.m.details.batchLen = 4
	session, _ := s.m.SessionByName("B")
	for range 100 {
		s.apply(Command{Kind: Describe, Session: session, Epoch: s.m.Session(session).Epoch,
			ClientID: name(fieldsOf(fmt.Sprint("526=", s.m.Index())))})
	}
}

func TestDetailsLockNobodyOut(t *testing.T) {
	for version, want := range map[int]Reason{TurnsVersion: ShareOfIDsFull, NewestVersion: NoReason} {
		s := fieldsStory(t, version)
		s.floodDetails()
		s.floodDetails()
		wantEqual(t, want, s.withFields("A enter a sell 30@10", "1=ALPHA").Reason)
	}
}

// Orders are replaced at very different rates, over days, restores, and the point at which the
// details numbers begin again. Each report must keep its fields until the next day ends.
func TestReportsKeepTheirDetailsWhileBatchesLeaveMemory(t *testing.T) {
	if !testnet.Long {
		t.Skip("it takes seconds, and runs with the tag long")
	}
	for seed := range uint64(6) {
		r := rand.New(rand.NewPCG(seed, 0))
		s := fieldsStory(t, NewestVersion)
		first := uint32(math.MaxUint32 - 500 - 100*seed)
		s.m.details.next, s.m.details.today, s.m.details.reusable = first, first, first
		s.m.details.batchLen = 4
		twin := s.m
		var archive savedBatches
		var ids, secondary [8]int
		days := [2]map[uint32]string{{}, {}}
		apply := func(c Command) []Event {
			c.Time = s.now
			events := s.m.Apply(&c, nil)
			if twin != s.m {
				twin.Apply(&c, nil)
				wantEqual(t, s.m.Hash(), twin.Hash())
			}
			archive.save(s.m)
			return events
		}
		for step := 1; step < 1500; step++ {
			order := min(r.IntN(8), r.IntN(8), r.IntN(8))
			line := fmt.Sprintf("A replace o%d o%d 5@%d", step, ids[order], 10+step%3)
			fields := fieldsOf(fmt.Sprint("526=", step))
			if ids[order] == 0 {
				line, fields = fmt.Sprintf("A enter o%d buy 5@10 gtc", step), fieldsOf(fmt.Sprint("1=", order))+fields
			} else if r.IntN(4) == 0 {
				line, fields = fmt.Sprintf("A status - o%d", ids[order]), ""
			}
			c := s.command(strings.Fields(line))
			if fields != "" {
				apply(Command{Kind: Describe, Session: c.Session, Epoch: c.Epoch, ClientID: name(fields)})
				c.Conditions |= Described
				ids[order], secondary[order] = step, step
			}
			number := apply(c)[0].Details()
			want := fieldsOf(fmt.Sprint("1=", order), fmt.Sprint("526=", secondary[order]))
			if d, _ := s.m.details.Get(number); d.Fields != want {
				t.Fatalf("seed %d: %s has %q in memory, want %q", seed, line, d.Fields, want)
			}
			days[0][number] = want
			if step%100 == 0 {
				for _, day := range days {
					for number, want := range day {
						wantEqual(t, want, archive.details(s.m, number).Fields)
					}
				}
				apply(Command{Kind: NewDay, ClientID: name(fmt.Sprint("DAY", step)), Flags: ResetNumbers})
				apply(Command{Kind: Logon, Session: c.Session, InSeq: 1, Flags: ResetNumbers})
				days = [2]map[uint32]string{{}, days[0]}
			}
			if r.IntN(40) == 0 {
				var err error
				if twin, err = comeBack(s.limits, s.m); err != nil {
					t.Fatal(err)
				}
			}
		}
		table := s.m.details
		if v := table.view.Load(); !table.wrapped || v.expired == 0 || table.age(v.first) > 50 {
			t.Errorf("wrapped: %v; %d batches have expired; %d details in memory", table.wrapped, v.expired, table.age(v.first))
		}
	}
}

func TestARequestKeepsItsDetailsUntilItIsExecuted(t *testing.T) {
	s := fieldsStory(t, NewestVersion)
	c := s.command(strings.Fields("A enter a sell 30@10"))
	s.apply(Command{Kind: Describe, Session: c.Session, Epoch: c.Epoch, ClientID: name(fieldsOf("1=ALPHA"))})
	s.floodDetails()
	c.Conditions |= Described
	d, _ := s.m.details.Get(s.apply(c)[0].Details())
	wantEqual(t, fieldsOf("1=ALPHA"), d.Fields)
}

func TestFormerFieldsLockNobodyOut(t *testing.T) {
	s := fieldsStory(t, NewestVersion)
	s.withFields("A enter a sell 30@10", "1=ALPHA")
	s.say("C enter c buy 10@10")
	s.withFields("A replace a2 a 30@10", "1=BETA")
	for i := range uint64(trades.MaxFormerFields) {
		s.m.venue.trades.Fields.Add(trades.FormerFields{Order: 1000 + i, Through: 1, Participant: 1})
	}
	s.say("C enter c2 buy 10@10")
	wantEqual(t, Replaced, s.withFields("A replace a3 a2 30@11", "1=GAMMA").Kind)
	kept, _ := s.m.TradesFrom(nil, 1, 2)
	wantEqual(t, false, s.m.RemembersOrders(&kept[0]))
	wantEqual(t, true, s.m.RemembersOrders(&kept[1]))
	s.wantSeller("cancel-trade 2", "1=BETA")
}
