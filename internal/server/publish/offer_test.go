package publish

import (
	"errors"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/marketdata/client"
	"exchange/marketdata/feed"
	"exchange/marketdata/moldudp64"
	"exchange/ouch/soupbin"

	"github.com/valyala/fasthttp"
)

// ask sends a MoldUDP64 request, and returns the answer.
func (d *servedDays) ask(session soupbin.Session, number uint64) moldudp64.Packet {
	conn, q := udpSocket(d.t, "127.0.0.1:0"), moldudp64.Request{Session: session, Number: number, Count: 9}
	_, _ = conn.WriteToUDPAddrPort(q.AppendTo(nil), d.requests.Addr())
	return d.read(conn)
}

func (d *servedDays) offered() string {
	p := d.ask(soupbin.Session{}, 1)
	text, _ := p.Next()
	return string(text)
}

func (d *servedDays) loseContact() {
	d.contact.currentAt.Store(replica.Now() - int64(time.Minute))
	d.renewOffer()
}

func TestAReplicaWithoutAMajorityServesOnlyFinishedSessions(t *testing.T) {
	d := serveDays(t, time.Hour, func(m *config.Member) { m.Glimpse = "127.0.0.1:0" })
	d.publish("OC")
	d.nextDay("OS")
	d.awaitDay()
	if got := d.offered(); got != "sessions of cluster c, history 0: DAY0000001 day 1, DAY0000002 day 2" {
		t.Errorf("with a majority, the offer is %q", got)
	}
	d.loseContact()
	const why = "this replica has had no contact with a majority"
	if got := d.offered(); !strings.HasPrefix(got, "sessions of cluster c, history 0: DAY0000001 day 1; "+why) {
		t.Errorf("without a majority, the offer is %q", got)
	}
	if _, err := d.soup(2, 1); !errors.Is(err, client.ErrNotServed) {
		t.Errorf("a login for the unfinished session: %v", err)
	}

	d.publish("C")
	d.loseContact()
	if session, accepted := d.currentSession(); accepted {
		t.Errorf("after the close, %s is named as the current session", session)
	}
	snapshot := client.Snapshot{Addresses: []string{d.glimpse[0].Addr().String()}, GiveUpAfter: time.Nanosecond}
	if _, err := snapshot.Take(t.Context()); !errors.Is(err, client.ErrRejected) {
		t.Errorf("a snapshot of the current session: %v", err)
	}
	var c fasthttp.RequestCtx
	c.Request.SetRequestURI("/products")
	d.Handle(&c)
	if c.Response.StatusCode() != fasthttp.StatusServiceUnavailable || !strings.Contains(string(c.Response.Body()), why) {
		t.Errorf("REST answers %d %s", c.Response.StatusCode(), c.Response.Body())
	}
	if !d.now().line.config.Muted() {
		t.Error("the line is not muted")
	}

	if codes, err := d.soup(2, 1); codes != "OSC" || err != nil {
		t.Errorf("the finished session over SoupBinTCP: %q, %v", codes, err)
	}
	snapshot.Session = dayID(2).String()
	if taken, err := snapshot.Take(t.Context()); err != nil || taken.Next != 4 {
		t.Errorf("a snapshot of the finished session: %+v, %v", taken, err)
	}
	if messages, end := d.ask(dayID(2), 1), d.ask(dayID(2), 4); messages.Count != 3 || !end.End || end.Number != 4 {
		t.Errorf("requests for the finished session get %+v and %+v", messages, end)
	}
}

func TestAnIDThatIsUsedAgainNamesOnlyTheLaterSession(t *testing.T) {
	d := serveDays(t, time.Hour)
	d.publish("OC")
	first := d.now()
	d.nextDay("OC")
	d.store = feed.NewStore(0)
	d.Begin(Session{Name: dayID(1).String(), Day: 3, Store: d.store})
	d.awaitDay()
	if got := d.offered(); !strings.HasSuffix(got, ": DAY0000002 day 2, DAY0000001 day 3") || !first.line.config.Muted() {
		t.Errorf("the offer is %q; the first day's line is muted: %v", got, first.line.config.Muted())
	}
}

func TestNoConnectionIsRefusedAtARollover(t *testing.T) {
	d := serveDays(t, time.Hour)
	address := d.now().listeners[0].Addr().String()
	for d.publish("O"); d.day < 20; {
		var rollover sync.WaitGroup
		rollover.Go(func() {
			d.publish("C")
			d.nextDay("O")
			d.awaitDay()
		})
		for range 5 {
			conn, err := net.Dial("tcp", address)
			if err != nil {
				t.Error(err)
				break
			}
			conn.Close()
		}
		rollover.Wait()
	}
}
