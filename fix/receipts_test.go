package fix

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"exchange/book"
)

const heartBtInt = 30 * time.Second

// questions reads all messages, and returns the TestReqID fields of the TestRequests among them.
func (v *visit) questions() (ids []string) {
	for _, m := range v.read() {
		if _, rest, found := strings.Cut(m, "|112="); found {
			id, _, _ := strings.Cut(rest, "|")
			ids = append(ids, "112="+id)
		}
	}
	return ids
}

// answer reads all messages, and answers the TestRequests among them.
func (v *visit) answer() *visit {
	for _, id := range v.questions() {
		v.send("0", id)
	}
	return v
}

// fillGap sends a GapFill for the client's messages from the given one on.
func (v *visit) fillGap(from int) *visit {
	next := v.seq
	v.seq = from
	v.send("4", fmt.Sprint("43=Y|122=<now>|123=Y|36=", next))
	v.seq = next
	return v
}

func (v *visit) resetInside() *visit {
	v.seq = 1
	return v.logon("141=Y")
}

func (v *visit) endDay() *visit {
	v.d.newDay(book.ResetNumbers)
	return v
}

func TestAReportComesAgainUnlessItsReceiptIsProved(t *testing.T) {
	const second = time.Second
	for name, c := range map[string]struct {
		then  func(*visit)
		again bool
	}{
		"the connection breaks":        {func(v *visit) { v.drop() }, true},
		"the replica dies":             {func(*visit) {}, true},
		"it answers, and breaks off":   {func(v *visit) { v.tick(heartBtInt).answer().drop() }, false},
		"it answers, the replica dies": {func(v *visit) { v.tick(heartBtInt).answer() }, false},
		"it sends, the replica dies":   {func(v *visit) { v.tick(heartBtInt).send("0") }, true},
		"it sends other TestReqIDs": {func(v *visit) {
			v.tick(heartBtInt).send("0", "112=TEST").send("0", "112=1-99").send("0", "112=2-4")
		}, true},
		"it answers before a resend arrives": {func(v *visit) { v.tick(heartBtInt).send("2", "7=1|16=0").answer() }, true},
		"it answers after a resend":          {func(v *visit) { v.send("2", "7=1|16=0").tick(heartBtInt).answer() }, false},
		"it answers on its next connection": {func(v *visit) {
			v.d.logon(v.session.Number, v.drop().seq).tick(heartBtInt).answer()
		}, false},

		"it logs out, and answers":     {func(v *visit) { v.send("5").answer().drop() }, false},
		"it answers only the last one": {func(v *visit) { v.tick(heartBtInt).leave() }, false},
		"it logs out, and closes":      {func(v *visit) { v.send("5").drop() }, true},
		"a proxy reads for it":         {func(v *visit) { v.send("5").tick(second / 2).read(); v.drop() }, true},
		"it answers after the linger":  {func(v *visit) { v.send("5").tick(second).answer() }, true},
		"it answers during the linger": {func(v *visit) { v.send("5").tick(second / 2).answer().tick(second) }, false},
		"it resends its Logout":        {func(v *visit) { v.send("5").fillGap(3).drop() }, false},
		"it resends something else":    {func(v *visit) { v.send("5").fillGap(1).drop() }, true},
		"it resends before a resend":   {func(v *visit) { v.send("5").send("2", "7=1|16=0").fillGap(3).drop() }, true},
		"it echoes the answer":         {func(v *visit) { v.send("5").answer().send("5") }, false},
		"it logs out twice, unread":    {func(v *visit) { v.send("5").send("5").drop() }, true},
		"its GapFill replaces its answer": {func(v *visit) {
			v.tick(heartBtInt).read()
			v.send("4", fmt.Sprint("123=Y|36=", v.seq+1)).tick(heartBtInt).answer()
		}, false},
		"its next Logon overtakes its answer": {func(v *visit) {
			v.send("5").acceptor.Challenge(v.d.now, v.d.now)
			v.answer().drop()
		}, false},

		"it ignores the day's Logout":   {func(v *visit) { v.endDay().tick(second).answer().send("5") }, true},
		"it answers the day's Logout":   {func(v *visit) { v.endDay().answer().send("5") }, false},
		"its Logout crosses the day's":  {func(v *visit) { v.endDay().send("5").drop() }, true},
		"it resets inside, and leaves":  {func(v *visit) { v.resetInside().leave() }, false},
		"it resets inside, and answers": {func(v *visit) { v.resetInside().tick(heartBtInt).answer() }, false},
		"that reset breaks off":         {func(v *visit) { v.resetInside().drop() }, true},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDays(t)
			v := d.logon(owner, 1).bid("a")
			v.read()
			d.sell(1)
			first := v.gets("150=F")[0]
			c.then(v)
			v = d.logon(owner, 1, "141=Y")
			if !c.again {
				v.gets("35=A|34=1")
			} else if again := v.gets("35=A|34=1", "34=2|97=Y")[1]; bodyOf(again) != "97=Y|"+bodyOf(first) {
				t.Errorf("%s came again as %s", first, again)
			}
		})
	}
}

// The older versions stand for a cluster during an upgrade.
func TestAnAnswerConfirmsOnlyEarlierReports(t *testing.T) {
	for _, rules := range []byte{15, 16, book.KnownBehaviour()} {
		d := newDaysUnder(t, rules)
		visits := []*visit{d.logon(ownersCopy, 1), d.logon(owner, 1).bid("a")}
		d.sell(1)
		visits[0].tick(heartBtInt)
		visits[1].tick(0)
		d.sell(2)
		for _, v := range visits {
			v.answer().drop()
			d.logon(v.session.Number, 1, "141=Y").gets("35=A", "32=2|97=Y")
		}
	}
}

func TestALogoutMayCrossATestRequest(t *testing.T) {
	d := newDays(t)
	v := d.logon(owner, 1).bid("a")
	d.sell(1)
	v.tick(heartBtInt).answer()
	d.sell(2)
	v.tick(heartBtInt).leave()
	d.logon(owner, 1, "141=Y").gets("35=A")
}

func TestALogoutGetsQuestionsOnlyIfReportsAreUnconfirmed(t *testing.T) {
	d := newDays(t)
	d.logon(owner, 1).bid("a").send("5").gets("35=A", "150=0", "35=5")
	v := d.logon(owner, 1, "141=Y")
	d.sell(1)
	v.send("5").gets("35=A", "150=F", "35=1|112=2-3", "35=2|7=2|16=0", "35=5")
	v = d.logon(owner, 1, "141=Y").tick(heartBtInt).answer()
	v.send("5").gets("35=5")
}

func TestAnUnreadTestRequestIsNotResent(t *testing.T) {
	d := newDays(t)
	v := d.logon(owner, 1).bid("a")
	d.sell(1)
	v.tick(heartBtInt).send("5").drop()
	d.logon(owner, v.seq).send("2", "7=4|16=0").bid("b").gets("35=A|34=9", "35=4|34=4|36=10", "150=0")
}

func TestAClientThatIgnoresTestRequestsStays(t *testing.T) {
	d := newDays(t)
	v := d.logon(owner, 1).bid("a")
	v.tick(heartBtInt).send("0").gets("35=A", "150=0", "35=0")
	d.sell(1)
	v.tick(time.Second).gets("150=F")
	for range 10 {
		v.tick(heartBtInt).send("0")
	}
	if asked := v.questions(); len(asked) != 1 || !v.acceptor.Active() {
		t.Errorf("asked %v, active: %v", asked, v.acceptor.Active())
	}
}

func TestAnAnswerDoesNotCountAgainstTheRate(t *testing.T) {
	d := newDays(t)
	v := d.connect(owner, 1)
	v.session.MessagesPerSecond, v.session.MessageBurst = 1, 1
	v.logon().tick(time.Second).bid("a")
	d.sell(1)
	v.tick(heartBtInt).gets("35=A", "150=0", "150=F", "35=0", "35=1|112=1-5")
	v.send("0", "112=1-5").bid("b").gets("150=0")
}

func TestABusyClientLeavesFewReportsInDoubt(t *testing.T) {
	d := newDays(t)
	v := d.logon(owner, 1)
	for range 7 { // each order has 1,000 fills
		v.send("D", fmt.Sprintf("11=b%d|55=ABC|54=1|38=1000|111=1|40=2|44=10|60=<now>", v.seq))
		d.sell(1000)
	}
	v.answer()
	if n := len(d.logon(owner, 1, "141=Y").read()) - 1; n != 2000 {
		t.Errorf("%d of 7,000 fills came again, want the 2,000 after the TestRequest", n)
	}
}

// talk connects an Initiator, and returns the ClOrdIDs of the reports that it gets.
func (d *days) talk(i *Initiator) (ids string) {
	v := d.connect(owner, 0)
	for len(i.Bytes()) > 0 {
		v.acceptor.Receive(d.now, i.Bytes())
		i.Sent(len(i.Bytes()))
		d.settle()
		i.Receive(d.now, v.acceptor.Bytes())
		v.acceptor.Sent(len(v.acceptor.Bytes()))
	}
	for _, m := range i.Received() {
		ids += m.ClOrdID.Text()
	}
	v.drop()
	i.Hangup(d.now)
	return ids
}

func TestAnInitiatorSendsEachWaitingOrderOnce(t *testing.T) {
	for _, resets := range []bool{false, true} {
		for beforeConnect := range 5 {
			d := newDays(t)
			d.logon(owner, 1).leave()
			i := NewInitiator(InitiatorConfig{Sender: "T", Target: "ISLD", AdoptNumbers: !resets, ResetOnLogon: resets})
			order := func(ids string) {
				for _, id := range []byte(ids) {
					i.NewOrderSingle(d.now, &Order{ClOrdID: []byte{id}, Symbol: []byte("ABC"), Type: book.Limit, Price: 10_0000, Qty: 1})
				}
			}
			order("abcd"[:beforeConnect])
			i.Connect(d.now)
			order("abcd"[beforeConnect:])
			got := ""
			for range 3 {
				got += d.talk(i)
				i.Connect(d.now)
			}
			if got != "abcd" {
				t.Errorf("ResetOnLogon %v, %d orders before Connect: reports for %q", resets, beforeConnect, got)
			}
		}
	}
}

// The venue has used the order's sequence number, perhaps for the same order before a restart.
func TestAnInitiatorDoesNotReviveAnOrderThatTheVenuePassedOver(t *testing.T) {
	d := newDays(t)
	d.logon(owner, 1).bid("a").drop()
	i := NewInitiator(InitiatorConfig{Sender: "T", Target: "ISLD"})
	i.SetNumbers(3, 2)
	i.NewOrderSingle(d.now, &Order{ClOrdID: []byte("a"), Symbol: []byte("ABC"), Type: book.Limit, Price: 10_0000, Qty: 10})
	for day := range 2 {
		i.Connect(d.now)
		if got := d.talk(i); got != "" {
			t.Errorf("day %d: reports for %q", day, got)
		}
		d.newDay(book.ResetNumbers)
		i.SetNumbers(1, 1)
	}
}

// A restarted program loads its unanswered order a, which was filled on the day before. The order x
// is new. Neither can keep its sequence number.
func TestAnInitiatorEntersNoReloadedOrderTwice(t *testing.T) {
	for _, flags := range []uint8{0, book.ResetNumbers} {
		for _, ownHeader := range []string{"", "97=Y|"} {
			d := newDays(t)
			d.logon(owner, 1).bid("a").send("0").send("0").drop()
			d.sell(10)
			d.newDay(flags)
			i := NewInitiator(InitiatorConfig{Sender: "T", Target: "ISLD", AdoptNumbers: true, SendNextExpected: true})
			i.SetNumbers(3, 2)
			for _, id := range []string{"a", "x"} {
				body := ownHeader + "11=" + id + "|55=ABC|54=1|38=10|40=2|44=10|59=1|60=20240229-23:59:58|"
				i.Send(d.now, "D", []byte(strings.ReplaceAll(body, "|", "\x01")))
			}
			for range 2 {
				i.Connect(d.now)
				d.talk(i)
			}
			if got := d.market.Resting(); got != 1 {
				t.Errorf("flags %d, header %q: %d orders rest, want 1", flags, ownHeader, got)
			}
			i.resend(d.now, 1, 0)
			if got := Readable(i.Bytes()); strings.Count(got, "|97=Y") != 2 {
				t.Errorf("flags %d, header %q: resent %s", flags, ownHeader, got)
			}
		}
	}
}
