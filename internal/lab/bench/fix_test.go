package bench

import (
	"bufio"
	"errors"
	"io"
	"net"
	"testing"
	"time"
)

// TestFloorTakesManyConnections: the floor answers as many bytes with as many on each of its
// connections, at the same time.
func TestFloorTakesManyConnections(t *testing.T) {
	in, questions := io.Pipe()
	answers, out := io.Pipe()
	defer questions.Close()
	floor := echoServer{process: &process{in: questions, out: bufio.NewReader(answers)},
		echoSettings: echoSettings{Request: 150, Answer: 200, Copies: 2, Copy: 300}}
	go func() { _ = runEcho(floor.echoSettings, in, out) }()
	if err := floor.get(&floor.address, "address"); err != nil {
		t.Fatal(err)
	}
	if err := floor.dialCopies(); err != nil {
		t.Fatal(err)
	}
	fleet, err := floor.dial(3)
	if err != nil {
		t.Fatal(err)
	}
	defer fleet.close()
	// the last are more bytes than the floor reads at a time
	for _, inFlight := range []int{1, 7, 1000} {
		s, err := fleet.round(3000, inFlight)
		if err != nil || s.ops != 3000 || s.h.TotalCount() != 3000 {
			t.Errorf("%d in flight: %d answers, %d timed: %v", inFlight, s.ops, s.h.TotalCount(), err)
		}
	}
	if request, answer := fleet.lengths(); request != 150 || answer != 200 {
		t.Errorf("mean lengths %d and %d", request, answer)
	}
	if err := poll(t.Context(), "a drop copy of each answer", func() (bool, error) {
		return floor.copied.Load() == 3*3000*300, nil
	}); err != nil {
		t.Error(err)
	}
}

// TestFloorWorksBeforeItAnswers: as long as it was told to, on the clock.
func TestFloorWorksBeforeItAnswers(t *testing.T) {
	const work = 3 * time.Millisecond
	client, server := net.Pipe()
	defer client.Close()
	go echoSettings{Request: 10, Answer: 20, Work: work}.serve(server, io.Discard)
	for range 3 {
		began := time.Now()
		if _, err := client.Write(make([]byte, 10)); err != nil {
			t.Fatal(err)
		}
		if n, err := io.ReadFull(client, make([]byte, 20)); err != nil || n != 20 {
			t.Fatal(n, err)
		}
		if took := time.Since(began); took < work {
			t.Errorf("answered after %v, told to work for %v", took, work)
		}
	}
}

// TestFIXReportNamesItsRatios: the ratios of one order at a time have the names that programs look
// for, the others say what they are of.
func TestFIXReportNamesItsRatios(t *testing.T) {
	took := func(ns int64) *samples {
		s := newSamples()
		s.record(ns)
		return s
	}
	one, many := load{1, 1}, load{64, 256}
	b := entryBench{
		o: EntryOptions{Protocol: FIX, InFlight: []int{1, 256}, Connections: []int{1, 64}, Replicas: []int{3, 1}},
		took: series[measurement]{
			{"order_to_report", one, 3}: took(120), {"order_to_report", one, 1}: took(110),
			{"order_to_report", many, 3}: took(400), {"order_to_report", many, 1}: took(200),
			{"raw_tcp", one, 0}: took(100), {"raw_tcp", many, 0}: took(80), {"raw_tcp_working", one, 0}: took(96),
			{"order_to_report_line_heard", one, 3}: took(130), {"quickfixgo", one, 0}: took(240),
		},
	}
	r := b.report()
	for name, want := range map[string]float64{
		"over_raw_tcp_p50": 1.2, "over_raw_tcp_p50_1_1": 1.2, "over_raw_tcp_p50_64_256": 5, "replicated_over_unreplicated_p50": 120.0 / 110,
		"replicated_over_unreplicated_p50_64_256": 2, "quickfixgo_over_ours_p50": 2, "over_raw_tcp_working_p50": 1.25, "line_heard_over_raw_tcp_p50": 1.3,
	} {
		if r.Ratios[name] != want {
			t.Errorf("%s is %v, want %v", name, r.Ratios[name], want)
		}
	}
	if len(r.Floors) != 2+1 || len(r.Peers) != 1 || len(r.Figures) != 4+1+2 {
		t.Errorf("%d floors, %d peers, %d figures", len(r.Floors), len(r.Peers), len(r.Figures))
	}
	b.o.Protocol = OUCH
	if r := b.report(); r.Ratios["over_raw_tcp_p50_256"] != 5 || r.Ratios["replicated_over_unreplicated_p50_256"] != 2 {
		t.Errorf("the ratios of OUCH: %v", r.Ratios)
	}
}

// A rejected order must end a benchmark: it would be measured as a fast answer otherwise.
func TestRejectIsNoAnswer(t *testing.T) {
	c := newFIXClient("A", 0)
	reports := c.message(c.message(nil, "8", []byte("150=0\x01")), "8", []byte("150=4\x01"))
	if answers, done, err := countFIX(isNewOrCancelled)(append(reports, "8=FIX"...)); answers != 2 || done != len(reports) || err != nil {
		t.Errorf("%d answers in %d of %d bytes: %v", answers, done, len(reports), err)
	}
	for msgType, body := range map[string]string{"8": "150=8\x01", "9": "102=1\x01", "3": "45=1\x01", "j": "380=0\x01"} {
		if _, _, err := countFIX(isNewOrCancelled)(c.message(nil, msgType, []byte(body))); !errors.Is(err, errRejected) {
			t.Errorf("35=%s: %v", msgType, err)
		}
	}
}
