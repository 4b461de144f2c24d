package leader

import (
	"bytes"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/config"

	"github.com/rs/zerolog"
)

func TestALeaderReportsARefusedListingAndGoesOn(t *testing.T) {
	for behaviour, reason := range map[byte]string{
		foundingRules: "gives no reason", book.RecordVersion: book.LotOutOfRange.String(),
	} {
		var log bytes.Buffer
		r := newAlone(func(*book.Limits) {})
		r.r.Log = zerolog.New(&log)
		cfg, records := *r.r.Config, 0
		cfg.Instruments = []config.Instrument{config.NewInstrument("WRONG", "0.01", 0), config.NewInstrument("RIGHT", "0.01", 1)}
		r.market.Apply(&book.Command{Kind: book.RaiseBehaviour, Code: behaviour}, nil)
		for _, c := range AppendStart(r.toAdd(cfg, r.market), r.market, nil) {
			events := r.market.Apply(&c, nil)
			if c.Kind == book.RecordPart {
				records++
			}
			r.Applied(&c, events)
		}
		if left := AppendStart(r.toAdd(cfg, r.market), r.market, nil); len(left) > 0 || r.market.NumInstruments() != 1 {
			t.Errorf("behaviour %d: %d instruments, and %d commands are proposed again", behaviour, r.market.NumInstruments(), len(left))
		}
		if (records == 2) != (behaviour >= book.RecordVersion) {
			t.Errorf("behaviour %d: %d records", behaviour, records)
		}
		if said := log.String(); strings.Count(said, "\n") != 1 || !strings.Contains(said, `"WRONG"`) || !strings.Contains(said, reason) {
			t.Errorf("behaviour %d: the log has %s", behaviour, said)
		}
	}
}
