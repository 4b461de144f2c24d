package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/failure"
	"exchange/internal/replicaapi"

	"github.com/valyala/fasthttp"
)

// atOnce is a Loop whose method Do runs each function in the caller's goroutine.
type atOnce struct{ Loop }

func (atOnce) Do(f func()) bool {
	f()
	return true
}

// calendarMarket is a market with the instrument ABC, whose phases follow a calendar.
type calendarMarket struct {
	*book.Market
	t *testing.T
}

func newCalendarMarket(t *testing.T, h *Server, k book.Calendar) calendarMarket {
	h.r.Config.Limits.Orders, h.r.Config.Limits.ClientIDs = 100, 100
	m := calendarMarket{book.InitialMarket(h.r.Config.BookLimits()), t}
	m.apply(book.Command{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour(), ClientID: book.MakeClientID("DAY1")},
		book.Command{Kind: book.SystemEvent, Code: 'O'},
		book.Command{Kind: book.ListInstrument, ClientID: book.MakeClientID("ABC"), Price: 100, Qty: 1},
		book.Command{Kind: book.SystemEvent, Code: 'S'}, book.Command{Kind: book.SystemEvent, Code: 'Q'})
	for _, r := range []book.Record{book.CalendarChange{Calendar: k}, book.InstrumentRules{Name: "ABC", Calendar: k.Name,
		InstrumentLimits: book.InstrumentLimits{CallSeconds: 600, RandomEndSeconds: 30}}} {
		commands, err := m.AppendRecord(nil, r, 0)
		if err != nil {
			t.Fatal(err)
		}
		m.apply(commands...)
	}
	h.r.loop, h.r.Market = atOnce{}, func() *book.Market { return m.Market }
	h.r.Status = func() *replicaapi.Status { return new(replicaapi.Status) }
	return m
}

func (m calendarMarket) apply(commands ...book.Command) {
	for i := range commands {
		m.Apply(&commands[i], nil)
	}
}

// tick sets the market's time. If lead is true, it also applies the changes of phase that a leader
// would propose at that time.
func (m calendarMarket) tick(now time.Time, lead bool) {
	m.apply(book.Command{Kind: book.Tick, Time: now.UnixNano()})
	for i := 0; lead && i < 3; i++ { // repeat, because an overdue close must be applied before the next phase
		m.apply(m.AppendPhaseCommands(nil, now.UnixNano(), time.UTC, 0)...)
	}
}

// /page/call must give the time at which the leader really ends the call phase.
func TestTheEndOfACallPhase(t *testing.T) {
	const hour = 3600
	week := book.Calendar{Name: "MAIN", OpeningCall: 8 * hour, Continuous: 9 * hour, ClosingCall: 17 * hour, Close: 18 * hour,
		Weekdays: 0b0111110, Holidays: "2027-01-11"}
	short := book.Calendar{Name: "SHORT", Every: 180, Continuous: 40, ClosingCall: 130, Close: 170}
	onlyCalls := book.Calendar{Name: "CALLS", OpeningCall: 23 * hour, Continuous: 24 * hour, ClosingCall: 24 * hour, Close: 25 * hour}
	byHand := func(to book.TradingPhase) []book.Command {
		return []book.Command{{Kind: book.SetPhase, Instrument: 1, Code: byte(to)}}
	}
	reopen := []book.Command{{Kind: book.TradingAction, Instrument: 1, Code: book.StateHalted},
		{Kind: book.TradingAction, Instrument: 1, Code: book.StateTrading}}
	moment := func(text string) time.Time { // 8 January is a Friday
		at, err := time.Parse(time.DateTime, "2027-01-"+text)
		if err != nil {
			t.Fatal(err)
		}
		return at
	}
	for _, c := range []struct {
		name     string
		calendar book.Calendar
		now      string
		then     []book.Command
		asked    string // if not empty, the page asks at this later time, within the call's random end
		want     string
	}{
		{"opening", week, "08 08:10:00", nil, "", "08 09:00:00"},
		{"within the random end", week, "08 08:10:00", nil, "08 09:00:10", "08 09:00:00"},
		{"closing", week, "08 17:00:00", nil, "", "08 18:00:00"},
		{"a short day", short, "08 12:02:20", nil, "", "08 12:02:50"},
		{"two calls over midnight", onlyCalls, "08 23:30:00", nil, "", "09 01:00:00"},
		{"after midnight", onlyCalls, "09 00:30:00", nil, "", "09 01:00:00"},
		{"a timer", week, "08 12:00:00", reopen, "", "08 12:10:00"},
		{"a timer that the closing call replaces", week, "08 16:55:00", reopen, "", "08 18:00:00"},
		{"by hand", week, "08 12:00:00", byHand(book.PhaseIntradayCall), "", "08 18:00:00"},
		{"by hand, before a weekend and a holiday", week, "08 20:00:00", byHand(book.PhaseOpeningCall), "", "12 09:00:00"},
	} {
		h := startingServer()
		m := newCalendarMarket(t, h, c.calendar)
		m.tick(moment(c.now), true)
		m.apply(c.then...)
		if c.asked != "" {
			m.tick(moment(c.asked), false)
		}
		end := moment(c.want)
		if got := askCall(t, h, "product=ABC-USD"); !got.InCall || got.Earliest != end.UnixMilli() || got.Latest != got.Earliest+30_000 {
			t.Errorf("%s: %+v ends at %v; want %v", c.name, got, time.UnixMilli(got.Earliest).UTC(), end)
		}
		for now := moment(c.now); !now.After(end); now = now.Add(10 * time.Second) {
			m.tick(now, true)
			if m.PhaseStatus(1).Phase.IsCall() != now.Before(end) {
				t.Fatalf("%s: at %v the phase is %v", c.name, now, m.PhaseStatus(1).Phase)
			}
		}
		if got := askCall(t, h, "symbol=ABC"); got.InCall || got.Earliest != 0 {
			t.Errorf("%s: after the auction: %+v", c.name, got)
		}
		unknown := asked("GET", "/page/call?symbol=NONE", "localhost", "127.0.0.1")
		h.handle(unknown)
		if unknown.Response.StatusCode() != fasthttp.StatusNotFound {
			t.Errorf("an unknown symbol: %s", unknown.Response.Body())
		}
	}
}

func askCall(t *testing.T, h *Server, query string) (call pageCall) {
	t.Helper()
	c := asked("GET", "/page/call?"+query, "localhost", "127.0.0.1")
	h.handle(c)
	if err := json.Unmarshal(c.Response.Body(), &call); err != nil {
		t.Fatalf("%v: %s", err, c.Response.Body())
	}
	return call
}

// goWords matches typical parts of the error messages of Go and its libraries.
var goWords = regexp.MustCompile(`dial |tcp|connection refused|deadline|timeout|EOF|x509|tls:|invalid character|<html>`)

func TestOperatorsReadNoGoErrors(t *testing.T) {
	serve := func(start func(http.Handler) *httptest.Server, answer http.HandlerFunc) *httptest.Server {
		s := start(answer)
		t.Cleanup(s.Close)
		return s
	}
	saying := func(status int, text string) string {
		return serve(httptest.NewServer, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
			fmt.Fprint(w, text)
		}).Listener.Addr().String()
	}
	closing := serve(httptest.NewServer, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	failing := func(err error) func(string) (net.Conn, error) {
		return func(string) (net.Conn, error) { return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err} }
	}
	for _, c := range []struct {
		address string
		dial    func(string) (net.Conn, error)
		want    string
	}{
		{dial: failing(syscall.ECONNREFUSED), want: "no process listens at 127.0.0.1"},
		{dial: failing(syscall.EHOSTUNREACH), want: "there is no route"},
		{dial: failing(context.DeadlineExceeded), want: "in time"},
		{dial: failing(fasthttp.ErrTimeout), want: "in time"},
		{dial: failing(&net.DNSError{Name: "b.example", IsTimeout: true}), want: "the name b.example"},
		{dial: failing(errors.New("tcp: something new")), want: "exchange doctor"},
		{address: closing.Listener.Addr().String(), want: "has closed the connection"},
		{address: serve(httptest.NewTLSServer, nil).URL, want: "TLS with 127.0.0.1"},
		{address: saying(200, "<html>"), want: "no valid answer"},
		{address: saying(404, "<html>"), want: "no valid answer"},
		{address: saying(503, failure.Starting), want: failure.Starting},
	} {
		h := startingServer()
		h.r.Config.Members = h.r.Config.Members[:1]
		if c.address != "" {
			h.r.Config.Members[0].HTTP = c.address
		}
		h.members = replicaapi.NewClient(replicaapi.Options{Dial: c.dial})
		member := h.r.Config.Members[0]
		said := []string{h.describe(member, time.Minute).Error}
		if c.dial != nil {
			action := asked("POST", "/v1/halt", "localhost", "127.0.0.1")
			h.passOn(action, member, admin.At("/v1/halt"), url.Values{})
			said = append(said, string(action.Response.Body()))
		}
		for _, text := range said {
			if !strings.Contains(text, c.want) || goWords.MatchString(text) {
				t.Errorf("the operator reads %q; want %q", text, c.want)
			}
		}
	}
}
