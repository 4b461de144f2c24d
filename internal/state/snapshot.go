package state

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"

	"exchange/consensus/replica"
	"exchange/marketdata/feed"
)

// A snapshot is the same on disk and on its way to another replica. The two stores are most of it
// and only grow, so another replica loads them first, in pieces, while the source goes on. A piece
// has only the last three sections. All numbers are little endian:
//
//	u64 length, market           book.Market.AppendSnapshot
//	u64 entry, held events       only if the length has the bit withHeld: the last entry applied, and held.go
//	"EXFIGS01", figures          only under book.FiguresBehaviour: figures.go
//	"EXCANC01", trade cancels    only after figures, under book.VenueBehaviour
//	"EXFEEDAT", u8 length, id    only if the reader has another session of the feed, which it then drops
//	feed                         feed.Export
//	reports                      reports.Export
const (
	withHeld     = 1 << 63
	marketMagic  = "EXBOOK" // begins the market's section
	sessionMagic = "EXFEEDAT"
)

// readHead reads the first word of a snapshot.
func readHead(snapshot io.Reader) (marketBytes int64, hasHeld bool, err error) {
	var head uint64
	err = binary.Read(snapshot, binary.LittleEndian, &head)
	return int64(head &^ withHeld), head&withHeld != 0, err
}

// OpenMarket returns the market's section of a snapshot, and its length. The caller must not trust
// the length of a file that may be something else.
func OpenMarket(snapshot io.Reader) (market io.Reader, size int64, err error) {
	size, _, err = readHead(snapshot)
	return io.LimitReader(snapshot, size), size, err
}

// IsSnapshot reports whether a snapshot is one of the exchange, by its first bytes.
func IsSnapshot(snapshot io.Reader) bool {
	var magic [len(marketMagic)]byte
	market, _, err := OpenMarket(snapshot)
	if err == nil {
		_, err = io.ReadFull(market, magic[:])
	}
	return err == nil && string(magic[:]) == marketMagic
}

// sections are the parts of a snapshot that has been read.
type sections struct {
	market  []byte
	entry   uint64 // 0: the snapshot has no section of held events
	held    held
	figures tradeFigures // all is nil if the snapshot has none
	stores  []byte       // for loadStores
}

// readSections reads a whole snapshot.
func readSections(snapshot io.Reader) (s sections, err error) {
	b, err := readAll(snapshot)
	if err != nil {
		return s, err
	}
	size, hasHeld, err := readHead(bytes.NewReader(b))
	if err != nil || size > int64(len(b)-8) {
		return s, io.ErrUnexpectedEOF
	}
	s.market, b = b[8:8+size], b[8+size:]
	if hasHeld {
		if len(b) < 8 {
			return s, io.ErrUnexpectedEOF
		}
		s.entry = binary.LittleEndian.Uint64(b)
		if b, err = s.held.decode(b[8:]); err != nil {
			return s, err
		}
	}
	s.stores, err = s.figures.decode(b)
	return s, err
}

// readAll is io.ReadAll that uses the length of a snapshot on disk: a buffer that grows would copy
// a gigabyte several times.
func readAll(snapshot io.Reader) ([]byte, error) {
	from, ok := snapshot.(interface{ Len() int })
	if !ok {
		return io.ReadAll(snapshot)
	}
	b := make([]byte, from.Len()) // the most that there is
	n, err := io.ReadFull(snapshot, b)
	if err == io.ErrUnexpectedEOF || err == io.EOF {
		err = nil
	}
	return b[:n], err
}

// loadStores loads the last three sections.
func (o *Outbox) loadStores(b []byte) error {
	if rest, other := bytes.CutPrefix(b, []byte(sessionMagic)); other {
		if len(rest) == 0 || len(rest) <= int(rest[0]) {
			return io.ErrUnexpectedEOF
		}
		o.session, o.Feed, b = string(rest[1:1+rest[0]]), feed.NewStore(o.cfg.Feed.MaxKeptBytes), rest[1+rest[0]:]
	}
	rest, err := o.Feed.Load(b)
	if err == nil {
		err = o.Reports.Load(rest)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", replica.ErrStaged, err)
	}
	return nil
}

// WriteTo writes the snapshot, or the piece.
func (s *Copy) WriteTo(w io.Writer) (int64, error) {
	if s.unsaved != nil {
		return 0, s.unsaved
	}
	out := &countingWriter{w: w}
	if s.source.Market != nil {
		market := s.market.Snapshot()
		length := uint64(len(market))
		if s.held != nil {
			length |= withHeld
		}
		if _, err := out.Write(binary.LittleEndian.AppendUint64(nil, length)); err != nil {
			return out.n, err
		}
		if _, err := out.Write(market); err != nil {
			return out.n, err
		}
		if s.held != nil {
			if _, err := out.Write(binary.LittleEndian.AppendUint64(nil, s.source.Entry)); err != nil {
				return out.n, err
			}
			if err := s.held.encode(out); err != nil {
				return out.n, err
			}
		}
	}
	if s.figures != nil {
		if err := s.figures.encode(out); err != nil {
			return out.n, err
		}
	}
	if s.session != "" {
		if _, err := out.Write(append(append([]byte(sessionMagic), byte(len(s.session))), s.session...)); err != nil {
			return out.n, err
		}
	}
	if _, err := s.feed.WriteTo(out); err != nil {
		return out.n, err
	}
	return out.n, s.reports.Encode(out)
}

type countingWriter struct {
	w io.Writer
	n int64
}

func (c *countingWriter) Write(b []byte) (int, error) {
	n, err := c.w.Write(b)
	c.n += int64(n)
	return n, err
}
