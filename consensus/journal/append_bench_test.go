package journal

import (
	"testing"
	"time"
)

// BenchmarkAppend measures the time that Append takes for a record of 100 bytes, as ns/append.
func BenchmarkAppend(b *testing.B) {
	for _, every := range []time.Duration{0, 10 * time.Millisecond} {
		b.Run(every.String(), func(b *testing.B) {
			j, err := Open(benchmarkDir(b), Options{Every: every})
			if err != nil {
				b.Fatal(err)
			}
			defer j.Close()
			e, records := &entries{}, make([]Record, 1000)
			payload, took := string(make([]byte, 100)), time.Duration(0)
			for b.Loop() {
				for i := range records {
					records[i] = e.next(payload)
				}
				start := time.Now()
				for i := range records {
					for !j.Append(records[i]) {
					}
				}
				took += time.Since(start)
				time.Sleep(time.Millisecond)
			}
			b.ReportMetric(float64(took.Nanoseconds())/float64(b.N*len(records)), "ns/append")
		})
	}
}

// BenchmarkStored measures how fast records are stored. With one record in flight, the result is
// the latency of a record.
func BenchmarkStored(b *testing.B) {
	for _, c := range []struct {
		name   string
		window uint64
	}{{"one", 1}, {"64", 64}, {"many", 100_000}} {
		b.Run(c.name, func(b *testing.B) {
			synced := make(chan struct{}, 1)
			j, err := Open(benchmarkDir(b), Options{Notify: func() {
				select {
				case synced <- struct{}{}:
				default:
				}
			}})
			if err != nil {
				b.Fatal(err)
			}
			defer j.Close()
			e := &entries{}
			payload := string(make([]byte, 100))
			for b.Loop() {
				for e.at.Index >= j.Stored()+c.window {
					<-synced
				}
				r := e.next(payload)
				for !j.Append(r) {
				}
			}
		})
	}
}

// BenchmarkRead reads a million records in order, and single records at scattered indexes.
func BenchmarkRead(b *testing.B) {
	const records = 1_000_000
	j, err := Open(benchmarkDir(b), Options{})
	if err != nil {
		b.Fatal(err)
	}
	defer j.Close()
	payload := string(make([]byte, 100))
	for e := (&entries{}); e.at.Index < records; {
		for r := e.next(payload); !j.Append(r); {
		}
	}
	for j.Stored() < records {
		time.Sleep(time.Millisecond)
	}
	read := func(b *testing.B, after uint64, n int) {
		r, err := j.Read(after)
		if err != nil {
			b.Fatal(err)
		}
		defer r.Close()
		for range n {
			if _, err := r.Next(); err != nil {
				b.Fatal(err)
			}
		}
	}
	b.Run("all", func(b *testing.B) {
		for b.Loop() {
			read(b, 0, records)
		}
		b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*records), "ns/record")
	})
	b.Run("one", func(b *testing.B) {
		for at := uint64(0); b.Loop(); at = (at + 7919*127) % (records - 1) {
			read(b, at, 1)
		}
	})
}
