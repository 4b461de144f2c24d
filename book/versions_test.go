package book

import (
	"bytes"
	"errors"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"exchange/book/internal/clientid"
)

// testdata has files that earlier versions of the program wrote: commands, the resulting events,
// and a snapshot of the market after those commands. The tests check that this program still reads
// the files, and that a market from such a snapshot still works. From v4 on, they also check that
// the commands still produce the same events.
//
// To write the files for a new version, run this command with the new directory:
//
//	KEEP_VERSION=testdata/v11 go test ./book -run TenthVersion

// TestReadsWhatTheFirstVersionWrote reads files that have only plain orders.
func TestReadsWhatTheFirstVersionWrote(t *testing.T) {
	m := readVersion(t, "v1", oracleLimits, 0)
	if m.Resting() != 30 || m.Trades() != 10 || m.Volume() != 261 || fmt.Sprintf("%016x", m.BookHash()) != "9dc47849791b9f9e" {
		t.Fatalf("%d rest, %d trades, hash %016x", m.Resting(), m.Trades(), m.BookHash())
	}
}

// TestReadsWhatTheSecondVersionWrote reads files with orders of many types and conditions, and with
// connections, halts and changes of day.
func TestReadsWhatTheSecondVersionWrote(t *testing.T) {
	readVersion(t, "v2", Limits{Orders: 200, ClientIDs: 4000, PriceNodes: 2000, Instruments: 3, Participants: 3, Sessions: 4}, len(traits)-1)
}

// TestReadsWhatTheThirdVersionWrote reads files with two OUCH sessions that use channels.
func TestReadsWhatTheThirdVersionWrote(t *testing.T) {
	usesChannels(t, readVersion(t, "v3", keptLimits, len(traits)-1))
}

// TestReadsWhatTheFourthVersionWrote reads files whose snapshot has the final states of the day's
// ended orders.
func TestReadsWhatTheFourthVersionWrote(t *testing.T) { doesAsBefore(t, "v4") }

// TestReadsWhatTheFifthVersionWrote reads files of cluster version 2, with two NewDay commands.
func TestReadsWhatTheFifthVersionWrote(t *testing.T) {
	if m := doesAsBefore(t, "v5"); m.ClusterVersion() != 2 || m.FeedSession() != "DAY3" || m.Streams() != "DAY3" || m.DayBegan() == 0 {
		t.Errorf("behaviour %d, day %q, streams %q, began %d", m.ClusterVersion(), m.FeedSession(), m.Streams(), m.DayBegan())
	}
}

// TestReadsWhatTheSixthVersionWrote reads files in which each session may use only a share of the
// day's limit on client order ids.
func TestReadsWhatTheSixthVersionWrote(t *testing.T) {
	if m := doesAsBefore(t, "v6"); m.ClusterVersion() != 3 || m.sessions.All[1].Requests() == 0 {
		t.Errorf("behaviour %d, %d requests of the first session", m.ClusterVersion(), m.sessions.All[1].Requests())
	}
}

// TestReadsWhatTheSeventhVersionWrote reads a snapshot with a mass cancel in progress, and with a
// participant that an operator has blocked.
func TestReadsWhatTheSeventhVersionWrote(t *testing.T) {
	if m := doesAsBefore(t, "v7"); m.ClusterVersion() != 4 || m.Unfinished() == 0 || !m.Blocked(3) || len(m.Actions(nil)) != 1 {
		t.Errorf("behaviour %d, unfinished %d, blocked %v, %d actions", m.ClusterVersion(), m.Unfinished(), m.Blocked(3), len(m.Actions(nil)))
	}
}

// TestReadsWhatTheEighthVersionWrote reads files in which a SetBounds command has limited the
// market to less than the table sizes in its Limits.
func TestReadsWhatTheEighthVersionWrote(t *testing.T) {
	if b, decided := doesAsBefore(t, "v8").Bounds(); !decided || b != keptBounds {
		t.Errorf("the bounds are %+v, decided: %v", b, decided)
	}
}

// TestReadsWhatTheNinthVersionWrote reads files with client order ids that have moved to disk, ids
// that are on their way there, and an id that was read back from disk.
func TestReadsWhatTheNinthVersionWrote(t *testing.T) {
	m, morning := doesAsBefore(t, "v9"), name("of the morning")
	if recalled := m.ids.Look(1, morning.raw()).State; len(m.Forgotten()) != 1 || m.ids.Uncarried() == 0 || recalled != clientid.NotOrder {
		t.Errorf("%d tables are forgotten, %d orders to be carried, the recalled id is in state %d", len(m.Forgotten()), m.ids.Uncarried(), recalled)
	}
}

// TestReadsWhatTheTenthVersionWrote reads files with change records (see Record) that were
// accepted, refused, or only partly received.
func TestReadsWhatTheTenthVersionWrote(t *testing.T) {
	if dir := os.Getenv("KEEP_VERSION"); dir != "" {
		keepVersion(t, dir)
	}
	m := doesAsBefore(t, "v10")
	if _, listed := m.InstrumentBySymbol("RECORDED"); m.ClusterVersion() != 10 || !listed || len(m.record.fields) != MaxText {
		t.Errorf("behaviour %d, listed: %v, %d bytes of a record", m.ClusterVersion(), listed, len(m.record.fields))
	}
}

var keptBounds = Bounds{Orders: 190, ClientIDs: 3000, PriceNodes: 1900}

// doesAsBefore replays the stored commands of a version. It checks that they still produce the
// stored events and the state of the stored snapshot, and returns the market from that snapshot.
func doesAsBefore(t *testing.T, version string) *Market {
	t.Helper()
	old := readVersion(t, version, keptLimits, len(traits)-1)
	usesChannels(t, old)
	m, events := InitialMarket(keptLimits), kept(t, version+"/events")
	for b := kept(t, version+"/commands"); len(b) > 0; {
		var c Command
		n, _ := DecodeCommand(b, &c)
		b = b[n:]
		for _, e := range m.Apply(&c, nil) {
			var was Event
			events = nextKept(t, events, &was)
			if was != e {
				t.Fatalf("%s: an event was\n%+v\nand is now\n%+v", brief(c), was, e)
			}
		}
	}
	// The rolling hash may change between versions, so ignore it. It only has to agree between
	// replicas.
	old.counters.stream = m.counters.stream
	if len(events) != 0 || old.Hash() != m.Hash() {
		t.Fatalf("%d bytes of events are left; read: %016x; played: %016x", len(events), old.Hash(), m.Hash())
	}
	return old
}

func usesChannels(t *testing.T, m *Market) {
	t.Helper()
	for session := uint16(5); session < 7; session++ {
		for _, channel := range someChannels {
			if m.NextNumber(session, channel) == 1 {
				t.Errorf("the file uses no channel %d of session %d", channel, session)
			}
		}
		if m.Session(session).OpenOrders == 0 || !m.sessions.All[5].Channel(1).Disabled {
			t.Errorf("session %d has no open orders at the end, or all may enter some", session)
		}
	}
}

// readVersion decodes the files that an earlier program wrote to testdata/<version>, and returns
// the market from their snapshot. The stored orders must together use at least as many different
// order features (see the variable traits) as the last argument says. readVersion also checks that
// a restored market still works (goesOn).
func readVersion(t *testing.T, version string, l Limits, most int) *Market {
	t.Helper()
	seen := map[int]bool{}
	for b := kept(t, version+"/commands"); len(b) > 0; {
		var c Command
		n, err := DecodeCommand(b, &c)
		if err != nil || !bytes.Equal(c.AppendTo(nil), b[:n]) {
			t.Fatalf("a command has got another spelling: %v", err)
		}
		b = b[n:]
		if c.Kind == Enter {
			for set := (&naiveOrder{Command: c}).traits(); set != 0; set &= set - 1 {
				seen[bits.TrailingZeros32(set)] = true
			}
		}
	}
	if len(seen) < most {
		t.Errorf("the file has orders of %d traits", len(seen))
	}
	for events := kept(t, version+"/events"); len(events) > 0; {
		events = nextKept(t, events, new(Event))
	}
	snapshot := kept(t, version+"/snapshot")
	m, err := RestoreMarket(l, snapshot)
	if err != nil {
		t.Fatal(err)
	}
	if err := m.check(); err != nil {
		t.Fatal(err)
	}
	if m.Resting() == 0 || m.Trades() == 0 || restored(t, l, m).Hash() != m.Hash() {
		t.Fatalf("%d rest, %d trades, or it does not come back as a new one", m.Resting(), m.Trades())
	}
	on, _ := RestoreMarket(l, snapshot)
	goesOn(t, on)
	return m
}

// goesOn cancels each open FIX order by its client order id, and checks that a Status then reports
// the order as cancelled.
func goesOn(t *testing.T, m *Market) {
	t.Helper()
	var all []RestingOrder
	for i := 1; i <= m.NumInstruments(); i++ {
		for _, side := range []Side{Buy, Sell} {
			all = m.WaitingOrders(uint16(i), side, m.RestingOrders(uint16(i), side, all))
		}
	}
	asked := 0
	ask := func(c Command) Event {
		s := m.Session(c.Session)
		if !s.Connected {
			m.Apply(&Command{Kind: Logon, Session: c.Session, InSeq: s.NextIn, Seconds: 30}, nil)
			s = m.Session(c.Session)
		}
		asked++
		c.Epoch, c.InSeq = s.Epoch, s.NextIn
		if c.Kind != Status {
			c.ClientID = name(fmt.Sprint("asked ", asked))
		}
		return m.Apply(&c, nil)[0]
	}
	for _, o := range all {
		if o.ClientID[0] == NumberedID {
			continue
		}
		if e := ask(Command{Kind: Cancel, Session: o.Session, OrigID: o.ClientID}); e.Kind != Cancelled || e.OrderID != o.OrderID {
			t.Fatalf("cancel of %+v: %+v", o, e)
		}
		if e := ask(Command{Kind: Status, Code: 'H', Session: o.Session, OrigID: o.ClientID}); e.OrderID != o.OrderID || e.Ended() != UserRequest || e.Cum != o.Qty-o.Open {
			t.Fatalf("what became of %+v: %+v", o, e)
		}
	}
	if asked == 0 {
		t.Fatal("no order of FIX rests")
	}
	if err := m.check(); err != nil {
		t.Fatal(err)
	}
}

// nextKept decodes the next stored event into e, and checks that e still encodes to the same bytes.
// It returns the remaining bytes.
func nextKept(t *testing.T, b []byte, e *Event) (rest []byte) {
	t.Helper()
	n, err := DecodeEvent(b, e)
	if err != nil || !bytes.Equal(e.AppendTo(nil), b[:n]) {
		t.Fatalf("a kept event does not read as it was: %+v, %v", *e, err)
	}
	return b[n:]
}

// keptLimits are the limits for the stored files in testdata/v3 to testdata/v10.
var keptLimits = Limits{Orders: 200, ClientIDs: 4000, PriceNodes: 2000, Instruments: 4, Participants: 3, Sessions: 6, Channels: 2, EndAtOnce: 2}

// keepVersion writes commands, their events and a final snapshot into the directory dir. Most
// commands are random requests of FIX sessions and of two OUCH sessions. The others set up the
// cases that the tests above look for.
func keepVersion(t *testing.T, dir string) {
	t.Helper()
	_, n := openMarket(t, keptLimits, 3, 4)
	commands := openingCommands(3, 4)
	for f := newFlow(10, n); len(commands) < 600; {
		c := f.command()
		n.apply(&c)
		commands = append(commands, c)
	}
	var written, events []byte
	m := InitialMarket(keptLimits)
	apply := func(c *Command) {
		written = c.AppendTo(written)
		for _, e := range m.Apply(c, nil) {
			events = e.AppendTo(events)
		}
	}
	for i := range commands {
		apply(&commands[i])
	}
	for _, c := range []Command{
		{Kind: SystemEvent, Code: 'M'}, {Kind: SystemEvent, Code: 'O'}, {Kind: SystemEvent, Code: 'Q'}, {Kind: TradingAction, Instrument: 1, Code: 'T'},
		{Kind: AddSession, ClientID: name("OUCH1"), OrigID: name("FIRM"), Protocol: OUCH}, {Kind: AddSession, ClientID: name("OUCH2"), OrigID: name("FIRM"), Protocol: OUCH},
		{Kind: RaiseBehaviour, Code: NewestVersion, Time: 1 << 50}, {Kind: NewDay, ClientID: name("DAY2"), Time: 1<<50 + 1}, {Kind: NewDay, ClientID: name("DAY3"), Flags: ResetNumbers, Time: 1<<50 + 2},
		{Kind: Logon, Protocol: OUCH, Session: 6}, {Kind: Logon, Protocol: OUCH, Session: 5}, keptBounds.Command(),
	} {
		apply(&c)
	}
	apply(&Command{Kind: Logon, Session: 1, InSeq: 1, Seconds: 30})
	for i := range uint64(3) {
		apply(&Command{Kind: Enter, Session: 1, Epoch: m.Session(1).Epoch, InSeq: 2 + i, Instrument: 1, Price: 100, Qty: 1, ClientID: name(fmt.Sprint("of today ", i))})
	}
	r, last := rand.New(rand.NewPCG(3, 7)), map[channelOf]uint64{}
	for range 500 {
		if c := randomRequest(r, m, last); c.Protocol == OUCH {
			apply(&c)
		}
	}
	apply(&Command{Kind: SessionMessage, Protocol: OUCH, Session: 5, Epoch: m.Session(5).Epoch, Code: 'D', InSeq: 1000, ClientID: ChannelID(1, 1000)})
	apply(&Command{Kind: Operate, Code: OperateBlock, ClientID: name("ann"), OrigID: name("STRANGER")})
	for i, listing := range []Listing{{"RECORDED", 5, 10}, {"RECORDED", 5, 10}, {"FIFTH", 1, 1}, {strings.Repeat("LONG", 30), 1, 1}} {
		apply(&partsOf(t, listing, uint64(i))[0])
	}
	apply(&Command{Kind: SealIDs})
	for m.Unfinished() != 0 {
		apply(&Command{Kind: Tick})
	}
	apply(&Command{Kind: ForgetIDs, InSeq: m.Sealed().Mark()})
	apply(&Command{Kind: MassCancel, Code: 'S', Session: 1, Epoch: m.Session(1).Epoch, InSeq: m.Session(1).NextIn, ClientID: name("all")})
	apply(&Command{Kind: SealIDs})
	apply(&Command{Kind: Recall, Session: 1, ClientID: name("of the morning")})
	for what, b := range map[string][]byte{"commands": written, "events": events, "snapshot": m.AppendSnapshot(nil)} {
		if err := os.WriteFile(dir+"/"+what+".bin", b, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// The hashes and bytes of stored states must not change, because replicas that run different builds
// compare hashes and exchange snapshots.
func TestStoredStatesKeepTheirHashes(t *testing.T) {
	l := keptLimits
	l.Instruments, l.Participants, l.Sessions = 8, 4, 8
	for i, want := range []uint64{
		0x460689438af73eea, 0x1731d01baf74cd56, 0xaa1a528b4a25a92a, 0x8f2667496a962156, 0x948af22795380d38,
		0x8061eb8f2fa12188, 0x440c8783593e10da, 0xf8b087a4e6c3591a, 0xd2e54fee8e5e1e72,
	} {
		version := i + 1
		stored := kept(t, fmt.Sprintf("v%d/snapshot", version))
		m, err := RestoreMarket(l, stored)
		if err != nil {
			t.Fatal(err)
		}
		if m.Hash() != want {
			t.Errorf("version %d has the hash %#x, and had %#x", version, m.Hash(), want)
		}
		if version >= 4 && !bytes.Equal(m.AppendSnapshot(nil), stored) {
			t.Errorf("version %d is written with other bytes", version)
		}
	}
}

// TestRefusesLaterVersions checks that snapshots, commands and events in an unknown format are
// refused. The snapshot's error must name the newest known format.
func TestRefusesLaterVersions(t *testing.T) {
	snapshot := kept(t, "v1/snapshot")
	copy(snapshot, "EXBOOK10")
	if _, err := RestoreMarket(oracleLimits, snapshot); !errors.Is(err, ErrSnapshot) || !bytes.Contains([]byte(err.Error()), []byte(snapshotMagic)) {
		t.Error(err)
	}
	commands, events := kept(t, "v1/commands"), kept(t, "v1/events")
	commands[0], events[0] = 4, 4
	if _, err := DecodeCommand(commands, new(Command)); !errors.Is(err, ErrVersion) {
		t.Error(err)
	}
	if _, err := DecodeEvent(events, new(Event)); !errors.Is(err, ErrVersion) {
		t.Error(err)
	}
	// Version 2 of the encoding is for commands and events with Conditions. If Conditions is 0,
	// decoding must fail, because the same command or event would otherwise have two encodings.
	c := Command{Kind: Enter, Conditions: Hidden, ClientID: name("id")}
	b := c.AppendTo(nil)
	b[22] = 0
	if _, err := DecodeCommand(b, new(Command)); !errors.Is(err, ErrValue) {
		t.Error(err)
	}
	e := Event{Kind: Accepted, Conditions: Hidden}
	b = e.AppendTo(nil)
	b[22] = 0
	if _, err := DecodeEvent(b, new(Event)); !errors.Is(err, ErrValue) {
		t.Error(err)
	}
}

func kept(t *testing.T, what string) []byte {
	t.Helper()
	b, err := os.ReadFile("testdata/" + what + ".bin")
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// TestReadsWhatTheFourteenthVersionWrote reads a snapshot in which a large order has begun to trade
// with four icebergs, and two orders of another firm wait for it. Set KEEP_VERSION=testdata/v14 to
// rewrite the file.
func TestReadsWhatTheFourteenthVersionWrote(t *testing.T) {
	if dir := os.Getenv("KEEP_VERSION"); dir != "" {
		a := new(attack)
		a.play(planOf("2 0 1 2 3 1 2 0, 0 0 0 2 5 1 0 0, 0 4 1 2 2 1 1 0"))
		if err := os.WriteFile(dir+"/snapshot.bin", a.m.AppendSnapshot(nil), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	m, err := RestoreMarket(worstCaseLimits, kept(t, "v14/snapshot"))
	if err != nil {
		t.Fatal(err)
	}
	if m.Unfinished() == 0 || m.Volume() == 0 || m.Volume() >= 4000 {
		t.Fatalf("the snapshot is not in the middle of the order: %d have traded", m.Volume())
	}
	for m.Unfinished() != 0 {
		m.Apply(&Command{Kind: Tick, Time: second}, nil)
	}
	if m.Volume() != 4000+2*3 || m.Resting() != 1 {
		t.Errorf("%d have traded, and %d orders rest", m.Volume(), m.Resting())
	}
}
