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
//	ask=entries&entry=N  the entries from N on, and then new ones as they become durable
//
// Each answer begins with a Head as a line of JSON. A market is sent as its snapshot. An entry is
// sent as its position, the length of its payload (u32, little endian) and the payload. If the
// position is zero, the payload is a text that says why the next entry is missing.
//
// An answer with entries may end after any entry, and the Follower then asks again. The replica
// ends the answer when it becomes the leader, when it stops, or after IdleLimit without a new
// entry.
const (
	sendFormat = 1
	// entryPoll is the pause between two checks for new entries.
	entryPoll = 10 * time.Millisecond
	// IdleLimit is how long an answer stays open without a new entry. A leader proposes an entry at
	// least every second. So an idle replica has lost contact, and the Follower should ask another
	// replica.
	IdleLimit = 3 * time.Second
)

// These values of Request.Ask select the list of days, a snapshot of the market, or log entries.
const (
	AskDays    = "days"
	AskMarket  = "market"
	AskEntries = "entries"
)

// A Request asks a replica's Sender for its days, for a snapshot, or for log entries.
type Request struct {
	Ask   string
	Entry uint64
	// OfLeader makes a leader answer too, for data that the other replicas lack. The answer then
	// ends without waiting for new entries.
	OfLeader bool
}

// Query encodes the request as the query string of a URL.
func (q Request) Query() string {
	return fmt.Sprintf("ask=%s&entry=%d&leader=%t", q.Ask, q.Entry, q.OfLeader)
}

// ParseRequest decodes and checks a query string that Request.Query has encoded.
func ParseRequest(query url.Values) (Request, error) {
	q := Request{Ask: query.Get("ask"), OfLeader: query.Get("leader") == "true"}
	q.Entry, _ = strconv.ParseUint(query.Get("entry"), 10, 64)
	if q.Ask == AskDays || (q.Ask == AskMarket || q.Ask == AskEntries) && q.Entry > 0 {
		return q, nil
	}
	return q, errors.New("give ask=days, or ask=market or ask=entries with entry=N, at least 1")
}

// A Head is the first line of a Sender's answer. It describes the replica, and the data that
// follows.
type Head struct {
	Format    int    `json:"format"`
	Cluster   string `json:"cluster"`
	Replica   int    `json:"replica"`
	ClusterID string `json:"cluster_id,omitempty"`
	// Members lists the address of each replica's Sender.
	Members []string    `json:"members"`
	Limits  book.Limits `json:"limits"`
	// Applied is the index of the last entry that the replica has applied. Time is the market's
	// time at that entry, in ns since the Unix epoch.
	Applied uint64 `json:"applied"`
	Time    int64  `json:"time_ns"`
	// Zone is the market's time zone. History is the time of the last restore, recovery or
	// takeover, and Histories lists all of them.
	Zone      string    `json:"zone"`
	History   time.Time `json:"history,omitzero"`
	Histories []History `json:"histories,omitempty"`

	// Leads is true if the replica refuses the request because it is the leader. The caller should
	// ask another replica.
	Leads bool `json:"leads,omitempty"`
	// Gap, if not empty, says why the replica lacks the requested data. Nothing follows the Head
	// then.
	Gap string `json:"gap,omitempty"`

	Days []Day `json:"days,omitempty"`
	// Base and MarketBytes are the log position and the length of the snapshot that follows.
	// FirstSession is the feed session of the cluster's first day, if the records still have that
	// day.
	Base         consensus.Position `json:"base,omitzero"`
	MarketBytes  int64              `json:"market_bytes,omitempty"`
	FirstSession string             `json:"first_session,omitempty"`
}

// A Sender answers one request of a Follower, from the journal and the records of a running
// replica.
type Sender struct {
	// Head has the description of the replica, with which each answer begins.
	Head
	JournalDir string
	Journal    func(after uint64) (*journal.Reader, error)
	// Lasting returns the index of the last entry that is durable enough to be sent. If it returns
	// 0, the answer ends.
	Lasting func() uint64
	Leads   func() bool
}

// Send writes the answer to a request. It limits its rate to about 50 MB/s.
func (s *Sender) Send(q Request, to *bufio.Writer) error {
	w := &answerWriter{pacedWriter: pacedWriter{w: to}, flush: to.Flush, head: s.Head}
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

// sendMarket sends the newest snapshot from which an entry can be replayed. If the replica does not
// have that entry yet, sendMarket uses the replica's last entry instead.
func (s *Sender) sendMarket(r *Reader, entry uint64, w *answerWriter) error {
	lasting := s.Lasting()
	if lasting == 0 {
		return nil
	}
	entry = min(entry, lasting, r.end)
	b := r.catalog.baseFor(entry, func(b *base) bool { return b.at.Index < entry })
	if b == nil || r.catalog.reach(b.at.Index) < entry {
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

// gapAt explains why an entry cannot be read or replayed. The parameter failure is the error from
// reading the entry, or nil.
func (r *Reader) gapAt(entry uint64, failure error) string {
	g := Gap{First: entry, Last: entry}
	if gaps := r.gapsBetween(entry, r.end); len(gaps) > 0 && gaps[0].First == entry {
		g = gaps[0]
	}
	return r.catalog.explain(g, failure).String()
}

func (s *Sender) sendEntries(q Request, w *answerWriter) error {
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
		for last = min(last, next+entriesPerRoleCheck); next <= last; next++ {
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

// entriesPerRoleCheck is how many entries are sent before the Sender checks again whether its
// replica has become the leader.
const entriesPerRoleCheck = 1 << 16

// sendRecords sends entries from the daily records, because the journal has already dropped them.
func (s *Sender) sendRecords(first uint64, w *answerWriter) error {
	r, err := Open([]string{s.JournalDir}, Options{})
	if err = cmp.Or(err, w.writeHead()); err != nil {
		return err
	}
	c, last, led := cursor{at: consensus.Position{Index: first - 1}}, min(r.end, s.Lasting()), s.Leads()
	err = r.follow(context.Background(), &c, last, func(e *journal.Record) error {
		if e.After.Index%entriesPerRoleCheck == 0 && (led || s.Leads()) && e.After.Index > first {
			// A leader ends its answer early, because the other replicas may have the remaining
			// entries.
			return io.EOF
		}
		return w.writeEntry(e)
	})
	if err == nil && c.at.Index < last {
		return w.writeGap(r.gapAt(c.at.Index+1, c.failure))
	}
	return ignoreEOF(err)
}

// An answerWriter encodes the Head and the entries of a Sender's answer, at a limited rate.
type answerWriter struct {
	pacedWriter
	flush  func() error
	head   Head
	buffer []byte
}

func (w *answerWriter) writeHead() error { return cmp.Or(json.NewEncoder(w).Encode(w.head), w.flush()) }

func (w *answerWriter) writeEntry(e *journal.Record) error {
	w.buffer = binary.LittleEndian.AppendUint32(e.After.AppendTo(w.buffer[:0]), uint32(len(e.Payload)))
	w.buffer = append(w.buffer, e.Payload...)
	_, err := w.Write(w.buffer)
	return err
}

func (w *answerWriter) writeGap(why string) error {
	return w.writeEntry(&journal.Record{Payload: []byte(why)})
}
