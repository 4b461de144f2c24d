package admin

import (
	"errors"
	"fmt"
	"io"
	"net/url"
	"time"

	"exchange/book"
)

var setTime = strict(Operation{
	Name: "set-time", Short: "Set the market's time to that of the hosts' clocks",
	Long: `The market's time does not follow a large jump of the clocks by itself, and never goes back by itself.
exchange status says when it differs from the clocks. Make sure that the clocks are right, and then run this command.
If the time goes back, all orders, trades and balances stay. If it goes forward, all that is due by then happens: days
begin, and orders expire. That cannot be undone.`,
	Example:  "  exchange admin set-time -c replica-1.toml",
	Recorded: true, Repeatable: true, Schema: "exchange.time/v1",
	NewAnswer: func() Answer { return new(TimeAnswer) }, Serve: serveSetTime,
})

// TimeAnswer has the market's time before and after set-time, ns since the Unix epoch.
type TimeAnswer struct {
	Was int64 `json:"was_ns"`
	Now int64 `json:"time_ns"`
}

func (a *TimeAnswer) Print(out io.Writer) { fmt.Fprintln(out, a.text()) }

func (a *TimeAnswer) text() string {
	format := func(ns int64) string { return time.Unix(0, ns).UTC().Format(time.DateTime + " MST") }
	return fmt.Sprintf("the market's time is %s; it was %s", format(a.Now), format(a.Was))
}

func serveSetTime(r Replica, request url.Values) (any, error) {
	line, err := newLine(r, request, "set-time", "")
	if err != nil {
		return nil, err
	}
	a := new(TimeAnswer)
	err = r.Read(func(m *book.Market, _ bool) { a.Was = m.Time() })
	if err == nil {
		// Any later command may bring the new time into the log, so the line comes first. If the
		// leader accepts no command yet, proposeTime begins the line.
		_ = line.begin()
		a.Now, err = r.ConfirmClocks()
	}
	if err != nil {
		return nil, line.refused(err)
	}
	if err := proposeTime(line); err != nil {
		return nil, line.failed(err)
	}
	line.complete(a.text(), 0)
	applied := false
	err = r.Read(func(m *book.Market, _ bool) {
		done, _ := m.ActionByRequest(line.request)
		applied = done.Done
	})
	if err == nil && !applied {
		err = ErrUndecided
	}
	return a, err
}

// openingTimeout is how long a market that was closed for its time may take to open.
const openingTimeout = 20 * time.Second

// proposeTime puts the new time into the log, as soon as the leader takes requests.
func proposeTime(r Replica) (err error) {
	asked := false
	for until := time.Now().Add(openingTimeout); ; time.Sleep(decisionPoll) {
		err = r.Propose(func(m *book.Market) ([]book.Command, error) {
			asked = true
			return []book.Command{book.SetTime()}, nil
		})
		if asked || errors.Is(err, ErrStopping) || time.Now().After(until) {
			return err
		}
	}
}
