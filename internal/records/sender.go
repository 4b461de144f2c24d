package records

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strconv"
	"time"

	"exchange/book"
	"exchange/consensus"
	"exchange/consensus/journal"
)

// A Follower in another process asks a replica for one of three things:
//
//	ask=days             the days that the replica keeps
//	ask=market&entry=N   a base from which the replica's entries lead to entry N
//	ask=entries&entry=N  the entries from N on, and then new ones as they become lasting
//
// Each answer begins with a Head as a line of JSON. The market follows as its snapshot. An entry
// follows as its position, the length of its payload (u32, little endian) and the payload. With the
// zero position, the payload says why the next entry is missing.
//
// An answer with entries may end behind any entry, and the follower then asks again. It ends when
// the replica begins to lead, stops or has had no entry for a while.
const (
	sendFormat = 1
	// entryPoll is the pause between two looks for new entries.
	entryPoll = 10 * time.Millisecond
	// IdleLimit ends an answer without new entries. A leader proposes one at least every second, so
	// the replica has lost contact, and another one may have more.
	IdleLimit = 3 * time.Second
)

// The values of Request.Ask.
const (
	AskDays    = "days"
	AskMarket  = "market"
	AskEntries = "entries"
)

// Request is what a Follower asks for.
type Request struct {
	Ask   string
	Entry uint64
	// OfLeader asks a leader for what the other replicas lack. It sends no new entries.
	OfLeader bool
}

// Query is the request in a URL.
func (q Request) Query() string {
	return fmt.Sprintf("ask=%s&entry=%d&leader=%t", q.Ask, q.Entry, q.OfLeader)
}

// ParseRequest reads what Query wrote.
func ParseRequest(query url.Values) (Request, error) {
	q := Request{Ask: query.Get("ask"), OfLeader: query.Get("leader") == "true"}
	q.Entry, _ = strconv.ParseUint(query.Get("entry"), 10, 64)
	if q.Ask == AskDays || (q.Ask == AskMarket || q.Ask == AskEntries) && q.Entry > 0 {
		return q, nil
	}
	return q, errors.New("give ask=days, or ask=market or ask=entries with entry=N, at least 1")
}

// Head begins an answer.
type Head struct {
	Format  int    `json:"format"`
	Cluster string `json:"cluster"`
	Replica int    `json:"replica"`
	// ClusterID is empty in the answer of an earlier program.
	ClusterID string `json:"cluster_id,omitempty"`
	// Members are the addresses at which all replicas answer such requests.
	Members []string    `json:"members"`
	Limits  book.Limits `json:"limits"`
	// Applied is the replica's last entry, and Time the market's time there, ns.
	Applied uint64 `json:"applied"`
	Time    int64  `json:"time_ns"`
	// Zone is the market's. History is as in Step; Histories has all earlier ones too.
	Zone      string    `json:"zone"`
	History   time.Time `json:"history,omitzero"`
	Histories []History `json:"histories,omitempty"`

	// Leads: the answer has nothing more, because another replica should be asked.
	Leads bool `json:"leads,omitempty"`
	// Gap: the answer has nothing more, because the replica lacks it.
	Gap string `json:"gap,omitempty"`

	Days []Day `json:"days,omitempty"`
	// Base is the position of the market that follows. FirstSession names the cluster's first day.
	Base         consensus.Position `json:"base,omitzero"`
	MarketBytes  int64              `json:"market_bytes,omitempty"`
	FirstSession string             `json:"first_session,omitempty"`
}

// Sender answers one request from the files of a running replica.
type Sender struct {
	// Head has what the replica says of itself.
	Head
	JournalDir string
	Journal    func(after uint64) (*journal.Reader, error)
	// Lasting is the last entry that may be sent; 0 ends the answer.
	Lasting func() uint64
	Leads   func() bool
}

// Send writes the answer, at 50 MB/s at most.
func (s *Sender) Send(q Request, to *bufio.Writer) error {
	w := &sending{pacedWriter: pacedWriter{w: to}, flush: to.Flush, head: s.Head}
	w.head.Format = sendFormat
	if s.Leads() && !q.OfLeader {
		w.head.Leads = true
		return w.writeHead()
	}
	if q.Ask == AskEntries {
		return s.sendEntries(q, w)
	}
	r, err := Open([]string{s.JournalDir}, Options{Limits: &s.Limits})
	if err != nil {
		return err
	}
	if q.Ask == AskMarket {
		return s.sendMarket(r, q.Entry, w)
	}
	w.head.Days = r.days
	return w.writeHead()
}

// sendMarket also serves an entry that the replica does not have yet, with its newest base.
func (s *Sender) sendMarket(r *Reader, entry uint64, w *sending) error {
	lasting := s.Lasting()
	if lasting == 0 {
		return nil
	}
	entry = min(entry, lasting, r.end)
	b := r.shelf.baseFor(entry, func(b *base) bool { return b.at.Index < entry })
	if b == nil || r.shelf.reach(b.at.Index) < entry {
		w.head.Gap = r.gapAt(entry, nil)
		return w.writeHead()
	}
	w.head.Base, w.head.Limits = b.at, r.limits(b)
	if len(r.days) > 0 && r.days[0].First == 1 {
		w.head.FirstSession = r.days[0].Session
	}
	if b.open == nil {
		return w.writeHead()
	}
	market, size, err := b.open()
	if err != nil {
		return err
	}
	defer market.Close()
	w.head.MarketBytes = size
	if err = w.writeHead(); err == nil {
		_, err = io.Copy(w, market)
	}
	return err
}

// gapAt says why an entry cannot be read or replayed. failure is the error of reading it, or nil.
func (r *Reader) gapAt(entry uint64, failure error) string {
	g := Gap{First: entry, Last: entry}
	if gaps := r.gapsBetween(entry, r.end); len(gaps) > 0 && gaps[0].First == entry {
		g = gaps[0]
	}
	return r.shelf.explain(g, failure).String()
}

func (s *Sender) sendEntries(q Request, w *sending) error {
	var live *journal.Reader
	var err error
	if q.Entry <= s.Lasting() {
		if live, err = s.Journal(q.Entry - 1); err != nil {
			return s.sendRecords(q.Entry, w)
		}
		defer live.Close()
	}
	if err := w.writeHead(); err != nil {
		return err
	}
	for next, sent := q.Entry, time.Now(); time.Since(sent) < IdleLimit; time.Sleep(entryPoll) {
		last := s.Lasting()
		if last == 0 || s.Leads() && !q.OfLeader {
			return nil
		}
		if live == nil && next <= last {
			if live, err = s.Journal(next - 1); err != nil {
				return err
			}
			defer live.Close()
		}
		for last = min(last, next+entriesPerLook); next <= last; next++ {
			e, err := live.Next()
			if errors.As(err, new(*journal.Damage)) {
				return w.writeGap(describe(err).Error())
			}
			if err == nil {
				err = w.writeEntry(&e)
			}
			sent = time.Now()
			if err != nil {
				return err
			}
		}
		if err := w.flush(); err != nil || q.OfLeader {
			return err
		}
	}
	return nil
}

// entriesPerLook bounds the entries between two looks at the replica's role.
const entriesPerLook = 1 << 16

// sendRecords sends entries that the journal has dropped.
func (s *Sender) sendRecords(first uint64, w *sending) error {
	r, err := Open([]string{s.JournalDir}, Options{})
	if err = cmp.Or(err, w.writeHead()); err != nil {
		return err
	}
	c, last, led := cursor{at: consensus.Position{Index: first - 1}}, min(r.end, s.Lasting()), s.Leads()
	err = r.follow(context.Background(), &c, last, func(e *journal.Record) error {
		if e.After.Index%entriesPerLook == 0 && (led || s.Leads()) && e.After.Index > first {
			return io.EOF // the other replicas may have the rest
		}
		return w.writeEntry(e)
	})
	if err == nil && c.at.Index < last {
		return w.writeGap(r.gapAt(c.at.Index+1, c.failure))
	}
	return ignoreEOF(err)
}

// sending is an answer that is being written.
type sending struct {
	pacedWriter
	flush  func() error
	head   Head
	buffer []byte
}

func (w *sending) writeHead() error { return cmp.Or(json.NewEncoder(w).Encode(w.head), w.flush()) }

func (w *sending) writeEntry(e *journal.Record) error {
	w.buffer = binary.LittleEndian.AppendUint32(e.After.AppendTo(w.buffer[:0]), uint32(len(e.Payload)))
	w.buffer = append(w.buffer, e.Payload...)
	_, err := w.Write(w.buffer)
	return err
}

func (w *sending) writeGap(why string) error {
	return w.writeEntry(&journal.Record{Payload: []byte(why)})
}
