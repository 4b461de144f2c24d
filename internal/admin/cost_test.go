package admin

import (
	"fmt"
	"math/rand/v2"
	"net/url"
	"reflect"
	"runtime"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/apikey"
)

// largeMarket returns a market with 5 instruments for every 2 participants, who each have a key.
func largeMarket(t *testing.T, participants int) *oneMarket {
	r := emptyMarket(book.KnownBehaviour())
	var records []book.Record
	for n := range participants {
		name := fmt.Sprint("P", n)
		records = append(records, book.ParticipantChange{ParticipantSpec: book.ParticipantSpec{Name: name}},
			apikey.New(name).Record(true, 0))
	}
	for n := range participants * 5 / 2 {
		name := fmt.Sprint("S", n)
		records = append(records, book.InstrumentChange{InstrumentSpec: book.InstrumentSpec{Name: name, Symbol: name, Tick: 100, Lot: 1}})
	}
	_, err := r.Decide(records)
	if err != nil || len(r.APIKeys()) != participants || r.NumInstruments() != participants*5/2 {
		t.Fatalf("%d keys and %d instruments: %v", len(r.APIKeys()), r.NumInstruments(), err)
	}
	return r
}

// allocated returns the fewest allocations and bytes of some runs, because a run may grow a table.
func allocated(runs int, f func(run int)) (count, bytes uint64) {
	count, bytes = 1<<63, 1<<63
	for run := range runs {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		f(run)
		runtime.ReadMemStats(&after)
		count, bytes = min(count, after.Mallocs-before.Mallocs), min(bytes, after.TotalAlloc-before.TotalAlloc)
	}
	return count, bytes
}

func TestACommandAllocatesNoMoreThanItsJobNeeds(t *testing.T) {
	markets := []*oneMarket{largeMarket(t, 400), largeMarket(t, 4000)}
	for _, c := range []struct {
		request, says string
		runs          int
		growth        uint64
	}{
		{"participant/add?name=NEW#", "1 change made", 4, 2},
		{"participant/add?name=RATED#&taker_fee=0.1%&max_open_orders=5", "1 change made", 4, 2},
		{"participant/change?name=P#&group=G", "1 change made", 4, 2},
		{"key/add?participant=NEW#", "has a new key", 4, 2},
		{`apply?file=participants=["P0"]&dry_run=true`, "removes its API keys", 1, 20},
	} {
		var count, bytes [2]uint64
		for i, r := range markets {
			count[i], bytes[i] = allocated(c.runs, func(run int) {
				expectPrinted(t, r, [][2]string{{strings.ReplaceAll(c.request, "#", fmt.Sprint(run)), c.says}})
			})
		}
		if count[1] > c.growth*count[0] || bytes[1] > c.growth*bytes[0] {
			t.Errorf("%s at one and at ten times the size: %v allocations, %v bytes", c.request, count, bytes)
		}
	}
}

// Each drawn command is planned from its part of the state and from the whole, and is then made.
func TestAPartOfTheStateGivesTheSamePlan(t *testing.T) {
	rng, r, seen := rand.New(rand.NewPCG(1, 2)), openMarket(), ""
	pick := func(words ...string) string { return words[rng.IntN(len(words))] }
	firm := func() string { return fmt.Sprint("FIRM", rng.IntN(8)) }
	rate := func() string { return pick("", "", "0.1%", "0.3%", "-0.2%") }
	for step := range 1500 {
		g, verb := groups[[]int{1, 2, 2, 2, 3}[rng.IntN(5)]], pick("add", "change", "remove")
		request := map[string]url.Values{
			"instrument":  {"symbol": {pick("X", "Y", "Z")}, "tick": {"0.01"}, "fees_to": {firm()}, "taker_fee": {rate()}},
			"participant": {"name": {firm()}, pick("maker_fee", "taker_fee", "group"): {rate()}},
			"session":     {"name": {pick("A", "B")}, "participant": {firm()}},
		}[g.kind.String()]
		if verb == "remove" {
			request = url.Values{g.nameKey(): request[g.nameKey()]}
		}
		p, err := g.plan(verb, request)
		if err != nil {
			t.Fatal(err)
		}
		outcome := func() (records []book.Record, text string) {
			e := &edit{line: &line{Replica: r}, editor: r}
			planned, err := e.prepare(p)
			for _, c := range planned {
				records = append(records, c.Records()...)
			}
			return records, fmt.Sprint(err, e.answer.Changes, e.answer.Warnings)
		}
		records, text := outcome()
		p.part = nil
		if wantRecords, want := outcome(); text != want || !reflect.DeepEqual(records, wantRecords) {
			t.Fatalf("step %d, %s %v:\n%s %v, want\n%s %v", step, verb, request, text, records, want, wantRecords)
		}
		seen += text
		request.Set("yes", "true")
		_ = serve(t, r, g.kind.String()+"/"+verb+"?"+request.Encode()) // Many drawn commands are refused.
	}
	for _, text := range []string{"did you mean", "exists already", "had this name", "none yet"} {
		if !strings.Contains(seen, text) {
			t.Errorf("no command has said %q", text)
		}
	}
}
