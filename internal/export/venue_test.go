package export

import (
	"bytes"
	"encoding/binary"
	"encoding/csv"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/internal/export/table"
)

// The sessions and instruments of a venue.
const (
	alice = 1 + iota // FIX, of FIRM1, which has a drop copy
	bob              // FIX, of FIRM2
	olga             // OUCH, of FIRM3

	abc = 1 // tick 0.01, lot 1
	xyz = 2 // tick 0.0005, lot 100
)

var (
	testLimits = book.Limits{Orders: 4096, ClientIDs: 1 << 16, PriceNodes: 4096, Instruments: 4, Participants: 4, Sessions: 8, Channels: 2}
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// venue is a market that writes a journal, with a clock that the test moves.
type venue struct {
	t       testing.TB
	dir     string
	journal *journal.Journal
	at      consensus.Position
	market  *book.Market
	now     time.Time
	events  []book.Event // all so far
	payload []byte
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func name(text string) (id book.ClientID) {
	copy(id[:], text)
	return id
}

// newVenue opens the day DAY1 on 1 March 2021 at 14:30 UTC, which is 09:30 in its zone.
func newVenue(t testing.TB, dir string) *venue { return newVenueWith(t, dir, smallSegment) }

const smallSegment = 256 << 10

func newVenueWith(t testing.TB, dir string, segmentBytes int64) *venue {
	v := &venue{t: t, dir: dir, market: book.InitialMarket(testLimits), now: time.Date(2021, 3, 1, 14, 30, 0, 0, time.UTC)}
	var err error
	v.journal, err = journal.Open(dir, journal.Options{SegmentBytes: segmentBytes, RingBytes: 8 << 20})
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, "epoch"), nil, 0o600)) // a replica's directory, and no copy
	t.Cleanup(v.close)
	session := func(user, firm string, p book.Protocol, flags uint8) book.Command {
		return book.Command{Kind: book.AddSession, ClientID: name(user), OrigID: name(firm), Protocol: p, Flags: flags}
	}
	v.decide(book.Command{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour(), ClientID: name("DAY1")},
		book.Command{Kind: book.SystemEvent, Code: 'O'},
		book.Command{Kind: book.ListInstrument, ClientID: name("ABC"), Price: 100, Qty: 1},
		book.Command{Kind: book.ListInstrument, ClientID: name("XYZ"), Price: 5, Qty: 100},
		book.Command{Kind: book.AddParticipant, ClientID: name("FIRM1")},
		book.Command{Kind: book.AddParticipant, ClientID: name("FIRM2")},
		book.Command{Kind: book.AddParticipant, ClientID: name("FIRM3")},
		session("ALICE", "FIRM1", book.FIX, 0), session("BOB", "FIRM2", book.FIX, 0), session("OLGA", "FIRM3", book.OUCH, 0),
		session("COPY", "FIRM1", book.FIX, book.DropCopy),
		book.Command{Kind: book.SystemEvent, Code: 'S'}, book.Command{Kind: book.SystemEvent, Code: 'Q'})
	zone, err := v.market.AppendRecord(nil, book.Schedule{TimeZone: "America/New_York", Reset: book.ResetDaily}, 1)
	must(t, err)
	v.decide(zone...)
	v.logOn()
	return v
}

func (v *venue) logOn() {
	v.decide(book.Command{Kind: book.Logon, Session: alice, InSeq: 1, Seconds: 30},
		book.Command{Kind: book.Logon, Session: bob, InSeq: 1, Seconds: 30},
		book.Command{Kind: book.Logon, Session: olga, Protocol: book.OUCH})
}

// decide applies commands, and writes them as one entry.
func (v *venue) decide(commands ...book.Command) {
	for i := range commands {
		commands[i].Time = v.now.UnixNano()
		v.events = v.market.Apply(&commands[i], v.events)
	}
	v.write(commands)
}

func (v *venue) write(commands []book.Command) {
	v.payload = append(v.payload[:0], 2)
	for i := range commands {
		v.payload = commands[i].AppendTo(v.payload)
	}
	v.at.Index, v.at.Chain = v.at.Index+1, crc32.Update(v.at.Chain, castagnoli, v.payload)
	for !v.journal.Append(journal.Record{After: v.at, Epoch: 1, Version: uint32(book.KnownBehaviour()), Payload: v.payload}) {
		must(v.t, v.journal.Err())
		time.Sleep(time.Millisecond) // the disk is behind
	}
}

// from makes a command one of the session's connection.
func (v *venue) from(session uint16, c book.Command) book.Command {
	s := v.market.Session(session)
	c.Session, c.Epoch, c.Protocol = session, s.Epoch, s.Protocol
	if c.Kind != book.Describe && s.Protocol == book.FIX {
		c.InSeq = s.NextIn
	} else if c.Kind != book.Cancel {
		c.InSeq = uint64(c.ClientID.Number())
	}
	return c
}

// send decides a request one second after the last one. fields are those of FIX, each ended by |.
func (v *venue) send(session uint16, c book.Command, fields ...string) {
	v.now = v.now.Add(time.Second)
	for _, text := range fields {
		text = strings.ReplaceAll(text, "|", "\x01")
		v.decide(v.from(session, book.Command{Kind: book.Describe, ClientID: name(text)}))
		c.Conditions |= book.Described
	}
	v.decide(v.from(session, c))
}

func order(id book.ClientID, side book.Side, instrument uint16, lots, ticks int64, tif book.TimeInForce) book.Command {
	return book.Command{Kind: book.Enter, ClientID: id, Side: side, Instrument: instrument, Qty: lots, Price: ticks, TIF: tif}
}

// ouchID is the id that the gateway makes of an Enter Order: see ouch/view_id.go.
func ouchID(number uint32, side byte, clOrdID, firm string) book.ClientID {
	id := book.NumberID(number)
	copy(id[book.SideLetter:], string(side)+(clOrdID + strings.Repeat(" ", 14))[:14]+"0YA"+firm)
	return id
}

// newDay begins a day at 22:00 UTC, and goes on at the next 14:30.
func (v *venue) newDay(session string) {
	v.now = v.now.Truncate(24 * time.Hour).Add(22 * time.Hour)
	for v.market.FeedSession() != session {
		v.decide(book.Command{Kind: book.NewDay, ClientID: name(session), Flags: book.ResetNumbers}, book.Command{Kind: book.Tick})
	}
	for v.market.Opening() {
		v.decide(book.Command{Kind: book.Tick})
	}
	v.now = v.now.Add(16*time.Hour + 30*time.Minute)
	v.logOn()
}

// fillSegment lets damage before it leave the later entries readable.
func (v *venue) fillSegment() {
	ticks := slices.Repeat([]book.Command{{Kind: book.Tick}}, 100)
	for written := 0; written < smallSegment; written += len(v.payload) {
		v.decide(ticks...)
	}
}

func (v *venue) snapshot() {
	state := v.market.AppendSnapshot(nil)
	state = append(binary.LittleEndian.AppendUint64(nil, uint64(len(state))), state...)
	must(v.t, v.journal.SaveSnapshot(v.at, 1, uint32(book.KnownBehaviour()), bytes.NewReader(state)))
}

func (v *venue) close() {
	if v.journal != nil {
		must(v.t, v.journal.Close())
		v.journal = nil
	}
}

// damage changes a bit of the first entry that has the text.
func (v *venue) damage(text string) {
	v.close()
	file := filepath.Join(v.dir, "0000000001.segment")
	b, err := os.ReadFile(file)
	must(v.t, err)
	b[bytes.Index(b, []byte(text))] ^= 1
	must(v.t, os.WriteFile(file, b, 0o600))
}

func (v *venue) source() Source {
	v.close()
	return Source{Places: []string{v.dir}, Limits: &testLimits}
}

func (v *venue) tryQuery(s Selection) (*Query, error) {
	all, err := Open(v.source())
	must(v.t, err)
	return all.Query(v.t.Context(), s)
}

func (v *venue) query(s Selection) *Query {
	v.t.Helper()
	q, err := v.tryQuery(s)
	must(v.t, err)
	return q
}

// trades gives some columns of the selected trades, a line for each.
func (v *venue) trades(s Selection, columns string) (string, *Trades) {
	v.t.Helper()
	var out bytes.Buffer
	trades, err := v.query(s).WriteTrades(v.t.Context(), table.CSV, &out)
	must(v.t, err)
	return pick(v.t, &out, columns), trades
}

func (v *venue) orders(s Selection, columns string) (string, *Events) {
	v.t.Helper()
	var out bytes.Buffer
	events, err := v.query(s).WriteEvents(v.t.Context(), table.CSV, &out)
	must(v.t, err)
	return pick(v.t, &out, columns), events
}

// pick gives the named columns of a CSV table, with - for null.
func pick(t testing.TB, text *bytes.Buffer, columns string) string {
	t.Helper()
	rows, err := csv.NewReader(text).ReadAll()
	must(t, err)
	var lines strings.Builder
	for _, row := range rows[1:] {
		var values []string
		for name := range strings.FieldsSeq(columns) {
			value := row[slices.Index(rows[0], name)]
			if value == "" {
				value = "-"
			}
			values = append(values, value)
		}
		lines.WriteString(strings.Join(values, " ") + "\n")
	}
	return lines.String()
}

func expect(t *testing.T, got, want string) {
	t.Helper()
	if strings.TrimSpace(got) != strings.TrimSpace(want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// threeDays has an order that is replaced on the first day, and trades on each.
func threeDays(t *testing.T) *venue {
	v := newVenue(t, t.TempDir())
	v.send(alice, order(name("a1"), book.Buy, abc, 500, 2005, book.GoodTillCancel), "1=ACC-7|528=A|")
	v.send(bob, order(name("=b1"), book.Sell, abc, 100, 2000, book.Day))
	v.send(alice, book.Command{Kind: book.Replace, ClientID: name("a2"), OrigID: name("a1"), Qty: 600, Price: 2010})
	v.send(bob, order(name("same"), book.Sell, xyz, 3, 20_001, book.Day))
	v.send(olga, order(ouchID(1, 'B', "mine", "ACME"), book.Buy, xyz, 2, 20_001, book.Day))
	v.fillSegment()
	v.newDay("DAY2")
	v.snapshot()
	v.send(olga, order(ouchID(1, 'T', "", ""), book.Sell, abc, 200, 2010, book.Day))
	v.newDay("DAY3")
	v.snapshot()
	v.send(bob, order(name("same"), book.Sell, abc, 50, 2010, book.Day))
	v.send(alice, book.Command{Kind: book.Cancel, ClientID: name("a3"), OrigID: name("a2")})
	v.send(alice, book.Command{Kind: book.Cancel, ClientID: name("a4"), OrigID: name("a2")})
	return v
}
