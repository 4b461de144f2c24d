package state

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"

	"exchange/book"
	"exchange/internal/planted"
	"exchange/marketdata/feed"
	"exchange/marketdata/itch"
	"exchange/marketdata/ws"
)

// tradeFigures are the trades and candles that outlive a session of the feed. They follow from the
// events that the outbox files, and are part of every state, so all replicas have the same ones.
//
// An older program cannot read a state that has them. So until book.FiguresBehaviour is in force no
// state has them, and they begin anew with each session, as they do in that program. A replica that
// loads such a state counts the present session's trades again from the feed. That is bounded by
// SnapshotMessages: if the feed is longer when the rules come into force, every replica counts only
// the trades from then on.
type tradeFigures struct {
	all *ws.Figures
	// carriedFrom is the index of the command that brought book.FiguresBehaviour; 0: none has yet.
	// The trades of commands up to countedAfter are left out. Events are compared with these two,
	// because the outbox may file an event long after its command was applied.
	carriedFrom, countedAfter uint64
}

const figuresMagic, cancelsMagic = "EXFIGS01", "EXCANC01"

// followRules is called after the market has applied a RaiseBehaviour, or was restored.
func (f *tradeFigures) followRules(m *book.Market) {
	if f.carriedFrom == 0 && m.Behaviour() >= book.FiguresBehaviour {
		f.carriedFrom = m.Index()
		if m.NextFeedSeq() > SnapshotMessages {
			older := f.all
			f.all, f.countedAfter = new(ws.Figures), m.Index()
			f.all.Succeed(older)
		}
	}
	if m.Behaviour() >= book.VenueBehaviour {
		f.all.LogTrades()
	}
}

// count takes events[i], which is on the feed.
func (f *tradeFigures) count(events []book.Event, i int, info itch.InstrumentInfo) {
	if e := &events[i]; e.Match != 0 && e.Index > f.countedAfter {
		f.all.Add(events, i, info)
	}
}

// nextSession takes the first event of a session of the feed.
func (f *tradeFigures) nextSession(e *book.Event) {
	if f.carriedFrom == 0 || e.Index < f.carriedFrom || planted.Bug("figures begin anew each day") {
		logs := f.all.LogsTrades()
		f.all = new(ws.Figures)
		if logs {
			f.all.LogTrades()
		}
		return
	}
	f.all.NextSession()
}

// copied returns the figures as they are now, for a state; nil: states do not have them yet.
func (f *tradeFigures) copied() *tradeFigures {
	if f.carriedFrom == 0 || planted.Bug("figures not taken over") {
		return nil
	}
	return &tradeFigures{f.all.Clone(), f.carriedFrom, f.countedAfter}
}

// encode writes the figures' section of a state, little endian:
//
//	"EXFIGS01", u64 carriedFrom, u64 countedAfter, ws.Figures.WriteTo
//	"EXCANC01", ws.Figures.WriteCancels      only under book.VenueBehaviour
func (f *tradeFigures) encode(out io.Writer) error {
	head := binary.LittleEndian.AppendUint64([]byte(figuresMagic), f.carriedFrom)
	if _, err := out.Write(binary.LittleEndian.AppendUint64(head, f.countedAfter)); err != nil {
		return err
	}
	if _, err := f.all.WriteTo(out); err != nil || !f.all.LogsTrades() {
		return err
	}
	if _, err := io.WriteString(out, cancelsMagic); err != nil {
		return err
	}
	return f.all.WriteCancels(out)
}

// decode reads the section if b begins with one, and returns the bytes after it.
func (f *tradeFigures) decode(b []byte) (rest []byte, err error) {
	b, there := bytes.CutPrefix(b, []byte(figuresMagic))
	if !there {
		return b, nil
	}
	if len(b) < 16 {
		return nil, io.ErrUnexpectedEOF
	}
	f.carriedFrom, f.countedAfter = binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[8:])
	f.all, rest, err = ws.ReadFigures(b[16:])
	if cancels, there := bytes.CutPrefix(rest, []byte(cancelsMagic)); there {
		return f.all.ReadCancels(cancels)
	}
	return rest, err
}

// recount makes the figures of a state that has none from the state's feed.
func (f *tradeFigures) recount(store *feed.Store) error {
	f.all = new(ws.Figures)
	if store.First() > 1 || store.Next() > SnapshotMessages {
		return nil
	}
	m := ws.NewMarket(ws.Config{Records: 1})
	for reader := store.NewReader(1); reader.Number() < store.Next(); {
		if midnight, dated := store.Midnight(reader.Number()); dated {
			m.SetDay(midnight)
		}
		message, err := reader.Next()
		if err == nil {
			err = m.Apply(message)
		}
		if err != nil {
			return fmt.Errorf("count the trades of the feed: %w", err)
		}
	}
	if err := m.Settle(); err != nil {
		return fmt.Errorf("count the trades of the feed: %w", err)
	}
	f.all = m.Figures()
	return nil
}
