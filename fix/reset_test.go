package fix

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"exchange/book"
)

// days is a market for tests that span several days and connections. After each new day, the market
// is restored from a snapshot.
type days struct {
	t      *testing.T
	market *book.Market
	now    int64
	number int // the number of the current day
	// streams has each session's events since its last reset of sequence numbers, like a report
	// store.
	streams map[uint16][]book.Event
	open    map[uint16]*visit
}

// The numbers of the test's sessions. The first two trade with each other, and the third gets the
// drop copies of the first.
const (
	owner uint16 = 1 + iota
	other
	ownersCopy
)

var daysLimits = book.Limits{Orders: 1 << 10, ClientIDs: 1 << 12, PriceNodes: 1 << 10, Instruments: 2, Participants: 2, Sessions: 3}

func newDays(t *testing.T) *days { return newDaysUnder(t, book.KnownBehaviour()) }

func newDaysUnder(t *testing.T, rules byte) *days {
	d := &days{t: t, market: book.InitialMarket(daysLimits), now: storyStart, streams: map[uint16][]book.Event{}, open: map[uint16]*visit{}}
	setup := func(c book.Command, name, of string) {
		copy(c.ClientID[:], name)
		copy(c.OrigID[:], of)
		d.apply(c)
	}
	setup(book.Command{Kind: book.RaiseBehaviour, Code: rules}, "DAY0", "")
	setup(book.Command{Kind: book.ListInstrument, Price: 100, Qty: 1}, "ABC", "")
	setup(book.Command{Kind: book.AddParticipant}, "ONE", "")
	setup(book.Command{Kind: book.AddParticipant}, "TWO", "")
	setup(book.Command{Kind: book.AddSession, Protocol: book.FIX, Flags: book.MayReset}, "OWNER", "ONE")
	setup(book.Command{Kind: book.AddSession, Protocol: book.FIX, Flags: book.MayReset}, "OTHER", "TWO")
	setup(book.Command{Kind: book.AddSession, Protocol: book.FIX, Flags: book.MayReset | book.DropCopy}, "COPY", "ONE")
	d.apply(book.Command{Kind: book.SystemEvent, Code: 'Q'})
	return d
}

func (d *days) apply(c book.Command) {
	c.Time = d.now
	for _, e := range d.market.Apply(&c, nil) {
		if e.OutSeq == 1 {
			d.streams[e.Session] = nil
		}
		if e.OutSeq != 0 {
			d.streams[e.Session] = append(d.streams[e.Session], e)
			if uint64(len(d.streams[e.Session])) != e.OutSeq {
				d.t.Fatalf("session %d: number %d is out of order", e.Session, e.OutSeq)
			}
		}
		if v := d.open[e.Session]; v != nil {
			v.events = append(v.events, e)
		}
	}
	if c.Kind == book.Enter { // finish the matching of a large order with Ticks, as the leader does
		for d.market.Unfinished() != 0 {
			d.apply(book.Command{Kind: book.Tick})
		}
	}
}

// settle applies commands and delivers events until there is nothing left to do.
func (d *days) settle() {
	for again := true; again; {
		again = false
		for session := owner; session <= ownersCopy; session++ {
			v := d.open[session]
			if v == nil {
				continue
			}
			for _, c := range slices.Clone(v.acceptor.Commands()) {
				d.apply(c)
				again = true
			}
			if from, _, ok := v.acceptor.ResendRequest(); ok {
				for i := range d.streams[session][from-1:] {
					v.acceptor.Resend(d.now, &d.streams[session][int(from)-1+i])
				}
				v.acceptor.ResendDone(d.now)
				again = true
			} else if len(v.events) > 0 {
				v.acceptor.Deliver(d.now, &v.events[0])
				v.events, again = v.events[1:], true
			}
		}
	}
}

func (d *days) wait(while time.Duration) { d.now += int64(while) }

func (d *days) newDay(flags uint8) {
	d.t.Helper()
	d.wait(10 * time.Millisecond)
	d.number++
	c := book.Command{Kind: book.NewDay, Flags: flags}
	copy(c.ClientID[:], fmt.Sprint("DAY", d.number))
	d.apply(c)
	d.settle()
	restored, err := book.RestoreMarket(daysLimits, d.market.AppendSnapshot(nil))
	if err != nil || restored.Hash() != d.market.Hash() {
		d.t.Fatalf("the restored market differs: %v", err)
	}
	d.market = restored
	d.wait(10 * time.Millisecond)
}

// sell logs on the session "other", sells qty to the bid of the session "owner", and logs out.
func (d *days) sell(qty int) {
	v := d.logon(other, 1, "141=Y")
	v.send("D", fmt.Sprintf("11=s%d|55=ABC|54=2|38=%d|40=2|44=10|60=<now>", d.market.Index(), qty))
	v.leave()
}

// visit is one connection of a client. ahead is how far the client's clock is ahead of the
// exchange's.
type visit struct {
	*floor
	d        *days
	acceptor *Acceptor
	events   []book.Event
	seq      int
	ahead    time.Duration
}

func (v *visit) Details(number uint32) (book.Details, bool) { return v.d.market.Details().Get(number) }

// connect replaces the session's connection with a new one. The market gets no Disconnect command
// for the old connection, as after a change of leader.
func (d *days) connect(session uint16, seq int) *visit {
	v := &visit{d: d, seq: seq, floor: &floor{session: SessionConfig{Number: session, Sender: "T", Target: "ISLD", MayReset: true}}}
	v.acceptor = NewAcceptor(AcceptorConfig{LogoutLinger: nanosPerSecond}, v)
	d.open[session] = v
	return v
}

func (d *days) logon(session uint16, seq int, more ...string) *visit {
	return d.connect(session, seq).logon(more...)
}

func (v *visit) logon(more ...string) *visit {
	return v.send("A", append([]string{"98=0|108=30"}, more...)...)
}

func (v *visit) clock() string {
	return string(appendTimestamp(nil, v.d.now+int64(v.ahead), Milliseconds))
}

func (v *visit) send(msgType string, fields ...string) *visit {
	v.d.wait(time.Millisecond)
	text := fmt.Sprintf("8=FIX.4.4|9=?|35=%s|34=%d|49=T|52=<now>|56=ISLD|%s", msgType, v.seq, strings.Join(append(fields, "10=?|"), "|"))
	v.seq++
	v.acceptor.Receive(v.d.now, seal(strings.ReplaceAll(text, "<now>", v.clock())))
	v.d.settle()
	return v
}

func buying(id string) string { return "11=" + id + "|55=ABC|54=1|38=10|40=2|44=10|60=<now>" }

// bid enters a good-till-cancelled buy order.
func (v *visit) bid(id string, more ...string) *visit {
	return v.send("D", append([]string{buying(id), "59=1"}, more...)...)
}

// leave logs out, and answers the last TestRequest, if there is one. It consumes no message.
func (v *visit) leave() *visit {
	v.send("5")
	if r := &v.acceptor.receipts; r.awaitsAnswer() {
		v.send("0", fmt.Sprintf("112=%d-%d", v.acceptor.epoch, r.asked))
	}
	return v.drop()
}

// tick lets some time pass, and runs the connection's timers.
func (v *visit) tick(while time.Duration) *visit {
	v.d.wait(while)
	v.acceptor.Tick(v.d.now)
	v.d.settle()
	return v
}

// drop ends the connection, without a Logout.
func (v *visit) drop() *visit {
	v.acceptor.Hangup(v.d.now)
	v.d.settle()
	return v
}

// read returns the messages that the client has received since the last call, each in the form
// |tag=value|...|.
func (v *visit) read() (all []string) {
	f := newFramer(MaxFrame, framerBuffer)
	for b := v.acceptor.Bytes(); len(b) > 0; {
		b = b[f.write(b):]
		for frame, status := f.next(); status == frameReady; frame, status = f.next() {
			if err := new(Message).Parse(FIX44, frame); err != nil {
				v.d.t.Errorf("%v: %s", err, Readable(frame))
			}
			all = append(all, "|"+strings.ReplaceAll(string(frame), "\x01", "|"))
		}
	}
	v.acceptor.Sent(len(v.acceptor.Bytes()))
	return all
}

// gets checks the messages that the client has received since the last call, with one argument for
// each message. The message must have the listed fields, and must lack each tag that is written as
// !tag.
func (v *visit) gets(want ...string) []string {
	v.d.t.Helper()
	got := v.read()
	right := len(got) == len(want)
	for i := 0; right && i < len(want); i++ {
		for field := range strings.SplitSeq(want[i], "|") {
			if tag, absent := strings.CutPrefix(field, "!"); absent {
				right = right && !strings.Contains(got[i], "|"+tag+"=")
			} else {
				right = right && strings.Contains(got[i], "|"+field+"|")
			}
		}
	}
	if !right {
		v.d.t.Fatalf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	return got
}

// bodyOf returns the fields of a report between TargetCompID (56) and CheckSum (10). These are the
// body, and header fields such as PossResend (97).
func bodyOf(report string) string {
	return report[strings.Index(report, "|56=T|")+len("|56=T|") : strings.LastIndex(report, "|10=")]
}

const (
	toldOfReset = "35=5|34=1|58=" + book.NumbersWereReset
	notExecuted = "35=j|372=D|58=first sent before the sequence numbers were reset: not carried out"
)

// yesterday returns a market in which the session "owner" has used the MsgSeqNums 1 to 6. A new day
// has then reset the sequence numbers.
func yesterday(t *testing.T) *days {
	d := newDays(t)
	d.logon(owner, 1).bid("a").send("0").send("0").send("0").leave()
	d.newDay(book.ResetNumbers)
	return d
}

func TestOldNumbersAreRefusedAndMoveNothing(t *testing.T) {
	d := yesterday(t)
	for _, seq := range []int{7, 7, 8, 10, 12, 14, 16, 18, 20, 7} {
		d.logon(owner, seq).gets(toldOfReset)
	}
	d.logon(owner, 3, "789=4").gets(toldOfReset)
	d.newDay(book.ResetNumbers)
	d.logon(owner, 22).gets(toldOfReset)
	d.logon(owner, 1).gets("35=A|34=1")
}

func TestOldNumbersFarAheadAreFoundOut(t *testing.T) {
	d := yesterday(t)
	d.sell(1)
	v := d.logon(owner, 50)
	v.gets("35=A|34=1", "35=2|7=1", "150=F|!97")
	v.send("5", "58=MsgSeqNum too low, expecting 4 but received 1").gets("35=5|58=" + book.NumbersWereReset)
	d.logon(owner, 52).gets(toldOfReset)
	d.logon(owner, 1).gets("35=A|34=1", "34=2|150=F|97=Y")
}

// The client logs out, and an old cluster version resets its sequence numbers. The client returns
// only after the cluster was upgraded.
func TestOldRequestsAreRefusedAfterAnUpgrade(t *testing.T) {
	for _, filledMeanwhile := range []bool{false, true} {
		d := newDaysUnder(t, 9)
		v := d.logon(owner, 1)
		before := v.clock()
		v.bid("a").leave()
		d.newDay(book.ResetNumbers)
		if filledMeanwhile {
			d.sell(1)
		}
		d.apply(book.Command{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour()})
		d.newDay(0)
		v = d.logon(owner, 4)
		if filledMeanwhile {
			v.gets("35=A|34=2", "35=2|7=1")
		} else {
			v.gets("35=A|34=1", "35=2|7=1")
			v.send("5", "58=MsgSeqNum too low, expecting 4 but received 1").gets("35=5|58=" + book.NumbersWereReset)
			d.logon(owner, 6).gets(toldOfReset)
			v = d.logon(owner, 50)
			v.gets("35=A|34=1", "35=2|7=1")
		}
		v.seq = 1
		v.send("D", "43=Y|122="+before, buying("a")).gets(notExecuted)
		v.send("D", buying("b")).gets("11=b|150=0")
	}
}

func TestAGapInTheFirstLogonIsFilled(t *testing.T) {
	for _, ahead := range []time.Duration{0, -100 * time.Second, 100 * time.Second} {
		d := newDays(t)
		v := d.connect(owner, 1)
		v.ahead = ahead
		v.logon().send("0").send("0").send("0").send("0").leave()
		before := v.clock()
		d.newDay(book.ResetNumbers)
		after := v.clock()
		d.wait(time.Hour)
		v = d.connect(owner, 4)
		v.ahead = ahead
		v.logon().gets("35=A|34=1", "35=2|7=1")
		v.seq = 1
		v.send("D", "43=Y|122="+before, buying("old")).gets(notExecuted)
		v.send("D", "43=Y", buying("undated")).gets("35=3|371=122")
		// After a change of leader, the time of the reset is still known.
		v = d.connect(owner, 5)
		v.ahead = ahead
		v.logon().gets("35=A", "35=2|7=3")
		v.seq = 3
		v.send("D", "43=Y|122="+after, buying("new")).gets("11=new|150=0")
		v.send("D", "122="+before, buying("unmarked")).gets(notExecuted)
	}
}

func TestAGapThatLooksLikeOldNumbersGetsIn(t *testing.T) {
	d := yesterday(t)
	d.logon(owner, 7).gets(toldOfReset)
	d.wait(time.Minute)
	d.logon(owner, 8).gets("35=A|34=1", "35=2|7=1")
	// A lost connection does not prove that the client missed the reset. The client may have
	// accepted our Logon, so the sequence numbers must not start again.
	d.open[owner].drop()
	d.logon(owner, 9).gets("35=A|34=3", "35=2|7=1")

	yesterday(t).logon(owner, 7, "789=1").gets("35=A|34=1", "35=2|7=1")
}

// A request that was first sent just before the reset of the sequence numbers must be rejected when
// it is resent. To recognize it, the exchange needs the time of the reset by the client's clock,
// which it has to estimate. A delayed Logon, or a new leader with a different clock, distorts that
// estimate, but must not let the request pass.
func TestOldRequestsAreRefusedBehindALateLogon(t *testing.T) {
	d := newDays(t)
	v := d.logon(owner, 1)
	before := v.clock()
	v.send("D", buying("last")).drop()
	d.newDay(book.ResetNumbers)
	d.wait(time.Hour)
	v = d.connect(owner, 50)
	v.ahead = -time.Second // looks like a Logon that was delayed by a second
	v.logon().gets("35=A|34=1", "35=2|7=1", "150=C")
	v.seq, v.ahead = 1, 0
	v.send("D", "43=Y|122="+before, buying("last")).gets(notExecuted)
}

func TestOldNumbersDoNotPassReportsWhenALogoutIsLost(t *testing.T) {
	d := yesterday(t)
	d.sell(1)
	d.logon(owner, 50).drop().gets("35=A|34=1", "35=2|7=1", "150=F|!97")
	v := d.logon(owner, 52)
	v.gets("35=A|34=1", "35=2|7=1", "150=F|97=Y")
	// A client that has filled the gap must have accepted our Logon, so the sequence numbers must
	// not start again.
	v.seq = 1
	v.send("4", "43=Y|122=<now>|123=Y|36=53").drop()
	d.logon(owner, 53).gets("35=A|34=4")
}

func TestNothingFromBeforeTheClientsResetIsCarriedOut(t *testing.T) {
	d := newDays(t)
	v := d.logon(owner, 1).bid("a").leave()
	before := v.clock()
	v = d.logon(owner, 1, "141=Y")
	after := v.clock()
	v.read()
	v.send("D", "43=Y|122="+before, buying("b")).gets(notExecuted)
	v.send("q", "43=Y|122="+before, "11=c|530=7|60=<now>").gets("35=j|372=q")
	v.send("D", "43=Y|122="+after, buying("b")).gets("150=0")
}

func TestRefusedLogonsShareOneNumber(t *testing.T) {
	d := newDays(t)
	d.logon(owner, 1).bid("a").leave()
	for range 5 {
		d.logon(owner, 1).gets("35=5|34=4|58=MsgSeqNum too low, expecting 4 but received 1")
	}
	d.sell(1)
	d.logon(owner, 1).gets("35=5|34=6")
	d.logon(owner, 4).gets("35=A|34=7")
}

func TestReportsMadeWhileAwayComeOnce(t *testing.T) {
	d := newDays(t)
	d.logon(owner, 1).bid("a", "1=FUND").send("D", "11=day|55=ABC|54=1|38=1|40=2|44=9|60=<now>").leave()
	copies := d.logon(ownersCopy, 1).send("2", "7=1|16=2")
	copies.read()
	d.sell(1)
	first := copies.gets("150=F|797=Y")[0]
	copies.leave()
	for range 4 {
		d.newDay(book.ResetNumbers)
	}
	d.sell(2)
	d.newDay(book.ResetNumbers)
	d.sell(3)
	v := d.logon(owner, 1)
	got := v.gets("35=A|34=1", "34=2|11=a|14=1|!97|!43", "34=3|11=day|150=C|!97", "34=4|14=3|!97", "34=5|14=6|!97")
	for _, tag := range []string{"|17=", "|60="} { // ExecID and TransactTime
		_, value, _ := strings.Cut(first, tag)
		value, _, _ = strings.Cut(value, "|")
		if !strings.Contains(got[1], tag+value+"|") {
			t.Errorf("%s lacks %s%s", got[1], tag, value)
		}
	}
	v.send("2", "7=2|16=2").gets("34=2|43=Y|14=1")
	v.leave()
	d.logon(ownersCopy, 1, "141=Y").gets("35=A|34=1", "150=C|797=Y|!97", "14=3|797=Y|!97", "14=6|797=Y|!97")
	d.newDay(book.ResetNumbers)
	d.logon(owner, 1).gets("35=A|34=1")
}

func TestOnlyAResendConfirmsWhatWasMissed(t *testing.T) {
	for _, asks := range []bool{true, false} {
		d := newDays(t)
		d.logon(owner, 1).bid("a").leave()
		d.sell(1)
		v := d.logon(owner, 4)
		if asks {
			v.send("2", "7=4|16=0")
		}
		v.leave()
		d.newDay(book.ResetNumbers)
		v = d.logon(owner, 1)
		if asks {
			v.gets("35=A")
		} else {
			v.gets("35=A", "150=F|97=Y")
		}
	}
}

func TestExpiriesComeBeforeTheLogout(t *testing.T) {
	d := newDays(t)
	copies, v := d.logon(ownersCopy, 1), d.logon(owner, 1).send("D", buying("a"))
	d.newDay(book.ResetNumbers)
	v.gets("35=A", "150=0", "150=C", "35=1", "35=5")
	copies.gets("35=A", "150=0", "150=C", "35=1", "35=5")
}

func TestAClientIsToldOfLostReports(t *testing.T) {
	d := newDays(t)
	v := d.logon(owner, 1)
	v.read()
	v.acceptor.Deliver(d.now, &book.Event{Kind: book.ReportsLost, Session: owner, OutSeq: 2, InSeq: 1, Qty: 64})
	v.gets("35=j|45=1|372=A|58=up to 64 reports from before the reset are no longer kept: ask for the status of your orders")
}

func TestAnInitiatorAdoptsAReset(t *testing.T) {
	d := yesterday(t)
	i := NewInitiator(InitiatorConfig{Sender: "T", Target: "ISLD", HeartBtInt: 30, AdoptNumbers: true})
	i.SetNumbers(4, 7)
	for range 2 {
		v := d.connect(owner, 0)
		i.Connect(d.now)
		v.acceptor.Receive(d.now, i.Bytes())
		i.Sent(len(i.Bytes()))
		d.settle()
		i.Receive(d.now, v.acceptor.Bytes())
	}
	if in, out := i.Numbers(); !i.Active() || in != 2 || out != 2 {
		t.Errorf("active: %v, with the numbers %d and %d", i.Active(), in, out)
	}
}

func TestAStatusRequestKnowsEarlierDays(t *testing.T) {
	d := newDays(t)
	v := d.logon(owner, 1).send("D", buying("a"), "1=FUND")
	d.sell(4)
	for range 3 {
		d.newDay(0)
	}
	v.read()
	status := func(id string) *visit { return v.send("H", "11="+id+"|55=ABC|54=1") }
	status("a").gets("150=I|37=1|39=C|14=4|151=0|1=FUND")
	status("never").gets("150=I|37=NONE|39=8")
	v.send("D", "97=Y", buying("a")).gets("150=I|37=1|39=C")
	v.send("D", "97=Y", "11=a|55=ABC|54=1|38=7|40=2|44=10|60=<now>").gets("150=0|37=3")
	status("a").gets("150=I|37=3|39=0")
	d.sell(7)
	d.newDay(0)
	v.read()
	status("a").gets("150=I|37=3|39=2|14=7")
	for range 7 {
		d.newDay(0)
	}
	status("a").gets("150=I|37=NONE")
	v.send("D", buying("a")).gets("150=0")
}

func TestAReportKeepsItsFieldsWhileItCanBeAskedFor(t *testing.T) {
	const fields = "1=FUND|58=mine|453=1|448=DESK|447=D|452=3"
	for _, reset := range []uint8{0, book.ResetNumbers} {
		d := newDays(t)
		d.logon(owner, 1).bid("a", fields).leave()
		copies := d.logon(ownersCopy, 1)
		d.sell(10)
		first := copies.gets("35=A", "150=F|"+fields)[1]
		copies.leave()
		for day := range 20 {
			d.newDay(reset)
			d.logon(other, 1, "141=Y").send("D", buying("b"), fmt.Sprint("1=DAY", day)).leave()
		}
		var again string
		if reset == 0 {
			again = d.logon(owner, 4).send("2", "7=4|16=4").gets("35=A", "150=F|43=Y")[1]
			_, again, _ = strings.Cut(again, "|122=")
		} else {
			again = d.logon(owner, 1).gets("35=A", "150=F")[1]
		}
		if want := strings.Replace(bodyOf(first), "|797=Y", "", 1); !strings.Contains(again, "|"+want+"|10=") {
			t.Errorf("%s came as %s", want, again)
		}
	}
}

func TestAReportKeepsItsFieldsOverAResetInsideTheSession(t *testing.T) {
	d := newDays(t)
	v := d.logon(owner, 1).bid("a", "1=FUND-7")
	d.sell(10)
	v.seq = 1
	v.logon("141=Y").drop()
	// Let the drop-copy session confirm its reports. Unconfirmed copies would keep the order's
	// optional fields, such as Account, stored. The test could then not notice if the market
	// dropped those fields too early.
	d.logon(ownersCopy, 1).send("2", "7=1|16=0").leave()
	for day := range 20 {
		d.newDay(book.ResetNumbers)
		d.logon(other, 1, "141=Y").send("D", buying("b"), fmt.Sprint("1=DAY", day)).leave()
	}
	d.logon(owner, 1).gets("35=A", "150=F|97=Y|1=FUND-7")
}

func TestAmendedTradesAreCarriedOver(t *testing.T) {
	d := newDays(t)
	d.logon(1, 1).bid("a").leave()
	d.sell(4)
	for _, r := range []book.TradeCancel{{Match: 1, Qty: 3}, {Match: 2}} {
		parts, _ := d.market.AppendRecord(nil, r, 0)
		d.apply(parts[0])
	}
	d.newDay(book.ResetNumbers)
	got := d.logon(1, 1).gets("35=A", "150=F|14=4", "150=G|14=3|527=2", "150=H|14=0|527=2")
	for i := 2; i <= 3; i++ {
		if execID := regexp.MustCompile(`\b17=([0-9-]+)`).FindStringSubmatch(got[i-1])[1]; !strings.Contains(got[i], "19="+execID) {
			t.Errorf("%s does not refer to %s", got[i], execID)
		}
	}
}
