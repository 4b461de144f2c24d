package server

import (
	"hash/crc32"
	"os"
	"strconv"
	"testing"
	"time"

	"exchange/book"
	"exchange/consensus"
	"exchange/consensus/journal"
)

// benchSize returns the number in the named environment variable. If the variable has no number, it
// returns the given default.
func benchSize(name string, usual int) int {
	if n, err := strconv.Atoi(os.Getenv(name)); err == nil {
		return n
	}
	return usual
}

// BenchmarkRestart measures how long a replica takes to load its state from disk: the snapshot, and
// the commands after it. To measure a busy day, run:
//
//	RESTART_RESTING=1000000 RESTART_COMMANDS=50000000 RESTART_BEHIND=5000000 go test -run - -bench Restart -benchtime 1x -timeout 1h ./internal/server
func BenchmarkRestart(b *testing.B) {
	resting, commands, behind := benchSize("RESTART_RESTING", 10_000), benchSize("RESTART_COMMANDS", 200_000), benchSize("RESTART_BEHIND", 100_000)
	cfg := transferConfig()
	cfg.Limits.Orders, cfg.Limits.ReportsPerSession = 1<<21, 1<<17
	r := bareReplica(cfg)
	j, err := journal.Open(b.TempDir(), journal.Options{})
	if err != nil {
		b.Fatal(err)
	}
	defer j.Close()
	at, now := consensus.Position{}, int64(0)
	decide := func(commands []book.Command) {
		payload := []byte{2}
		now += 10_000
		for i := range commands {
			commands[i].Time = now
			payload = commands[i].AppendTo(payload)
		}
		at.Chain = crc32.Update(at.Chain, crc32.MakeTable(crc32.Castagnoli), payload)
		at.Index, at.Offset = at.Index+1, at.Offset+uint64(len(payload)+64)
		for !j.Append(journal.Record{After: at, Epoch: 1, Version: 1, Payload: payload}) {
			time.Sleep(time.Millisecond)
		}
		r.Apply(payload[1:])
		r.outbox.Flush(func([]uint16) {})
	}
	const first, second = 3, 4 // the numbers of two OUCH sessions
	decide(append(opening(cfg, r.market), book.Command{Kind: book.Logon, Protocol: book.OUCH, Session: first, InSeq: 1}, book.Command{Kind: book.Logon, Protocol: book.OUCH, Session: second, InSeq: 1}))
	orders := 0
	order := func(side book.Side, price int64) book.Command {
		orders++
		return book.Command{Kind: book.Enter, Protocol: book.OUCH, Session: uint16(first + orders%2), Epoch: 1, InSeq: uint64(1 + orders/2), ClientID: book.NumberID(uint32(1 + orders/2)),
			Instrument: uint16(1 + orders/2%2), Side: side, Type: book.Limit, TIF: book.Day, Price: price, Qty: 10}
	}
	did, batch := 0, []book.Command(nil)
	do := func(until int) {
		for ; did < until; did += len(batch) {
			for batch = batch[:0]; len(batch) < 20; {
				switch n := did + len(batch); {
				case n < resting:
					batch = append(batch, order(book.Side(n/4%2), 1000+int64(n/4%2)*4000+int64(n%3000)))
				case n%2 == 0:
					batch = append(batch, order(book.Buy, 4500))
				default:
					o := order(book.Sell, 4500)
					batch = append(batch, o)
				}
			}
			decide(batch)
		}
	}
	began := time.Now()
	do(commands - behind)
	took, rest := time.Since(began), 0
	for instrument := uint16(1); instrument <= 2; instrument++ {
		rest += len(r.market.RestingOrders(instrument, book.Buy, nil)) + len(r.market.RestingOrders(instrument, book.Sell, nil))
	}
	b.Logf("%d commands of %d MiB in %v, %d orders rest", did, at.Offset>>20, took, rest)
	began = time.Now()
	state, err := r.State("")
	if err == nil {
		err = state.Copy()
	}
	copied := time.Since(began)
	if err == nil {
		err = j.SaveSnapshot(at, 1, 1, state)
	}
	if err != nil {
		b.Fatal(err)
	}
	s := j.Snapshots()[0]
	b.Logf("snapshot of %d MiB in %v, copied in %v", s.Bytes>>20, time.Since(began), copied)
	do(commands)
	for j.Stored() < at.Index {
		time.Sleep(time.Millisecond)
	}
	hash := r.market.StreamHash()
	r, state = nil, nil
	for b.Loop() {
		began := time.Now()
		back := bareReplica(cfg)
		assembled := time.Now()
		in := back.Stage()
		f, err := s.Open()
		if err == nil {
			err = in.Restore(f)
		}
		if err != nil {
			b.Fatal(err)
		}
		f.Close()
		restored := time.Now()
		records, err := j.Read(s.At.Index)
		if err != nil {
			b.Fatal(err)
		}
		for n := s.At.Index; n < at.Index; n++ {
			e, err := records.Next()
			if err == nil {
				err = in.Apply(e.Payload[1:])
			}
			if err != nil {
				b.Fatal(err)
			}
		}
		records.Close()
		if err := in.Install(); err != nil {
			b.Fatal(err)
		}
		if got := back.market.StreamHash(); got != hash {
			b.Fatalf("the state has hash %x, want %x", got, hash)
		}
		b.ReportMetric(restored.Sub(assembled).Seconds(), "s/snapshot")
		b.ReportMetric(time.Since(restored).Seconds(), "s/behind")
		b.ReportMetric(assembled.Sub(began).Seconds(), "s/empty")
	}
}
