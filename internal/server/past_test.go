package server

import (
	"hash/crc32"
	"os"
	"path/filepath"
	"testing"

	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/internal/records"
)

// A replay of the journal up to any entry must give the state that the market had at that entry.
// The test replays both from the beginning and from a snapshot.
func TestThePastFromAJournal(t *testing.T) {
	all, decide := openSources(t, 1)
	s, dir := all[0], t.TempDir()+"/journal"
	j, err := journal.Open(dir, journal.Options{})
	if err != nil {
		t.Fatal(err)
	}
	at, hashes := consensus.Position{}, []uint64{0}
	write := func() {
		for ; len(hashes) <= len(s.entries); hashes = append(hashes, s.r.market.StreamHash()) {
			payload := append([]byte{2}, s.entries[len(hashes)-1]...)
			at.Chain = crc32.Update(at.Chain, crc32.MakeTable(crc32.Castagnoli), payload)
			at.Index, at.Offset = at.Index+1, at.Offset+64
			for !j.Append(journal.Record{After: at, Epoch: 1, Version: 1, Payload: payload}) {
			}
		}
	}
	write()
	for range 40 {
		decide(1)
		write()
	}
	saved := at
	state, err := s.r.State("")
	if err == nil {
		err = state.Copy()
	}
	if err == nil {
		err = j.SaveSnapshot(at, 1, 1, state)
	}
	if err != nil {
		t.Fatal(err)
	}
	for range 40 {
		decide(1)
		write()
	}
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	marketAt := func(to records.Moment) (*records.Past, error) {
		return records.MarketAt(t.Context(), dir, records.Options{Limits: new(s.r.cfg.BookLimits())}, to, nil)
	}
	for index := uint64(1); index <= at.Index; index += 7 {
		p, err := marketAt(records.Moment{Index: index})
		if err != nil || p.At != index || p.Market.StreamHash() != hashes[index] || p.From != 0 != (index >= saved.Index) {
			t.Fatalf("up to entry %d: %+v, %v", index, p, err)
		}
	}
	p, err := marketAt(records.Moment{})
	if err != nil || p.Market.Hash() != s.r.market.Hash() {
		t.Fatalf("up to the end: %+v, %v", p, err)
	}
	middle := p.Market.Time() / 2
	if p, err = marketAt(records.Moment{Time: middle}); err != nil || p.Market.Time() > middle || p.Market.Time() == 0 {
		t.Fatalf("up to a time: %+v, %v", p, err)
	}
	// Put a file where the folder with the journal entries of past days should be, so that they
	// cannot be read.
	if err := os.WriteFile(filepath.Join(dir, records.Dir), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if p, err = marketAt(records.Moment{}); err != nil || p.At != at.Index {
		t.Fatalf("beside a day history that cannot be read: %+v, %v", p, err)
	}
}
