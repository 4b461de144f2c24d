package week

import (
	"crypto/rand"
	"fmt"
	"slices"

	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/logon"
)

// instrument is one of the venue's. Its orders have prices around mid, in 1/10,000.
type instrument struct {
	symbol         string
	tick, lot, mid int64
}

// busy are the instruments of the random orders.
var busy = []instrument{{"ABC", 100, 1, 100_0000}, {"DEF", 500, 10, 25_0000}}

// quiet is the instrument of the orders whose fate the drill decides.
var quiet = instrument{"QUIET", 100, 1, 50_0000}

func instruments() []instrument { return append(slices.Clone(busy), quiet) }

var firms = []string{"ALPHA", "BETA", "GAMMA"}

// When a session's sequence numbers begin at 1: the values of the setting reset_numbers.
const (
	never  = "never"
	daily  = "daily"
	weekly = "weekly"
)

// habit is what a client does besides trading.
type habit uint8

const (
	// staysOn is connected all week, and resets its numbers when the exchange has.
	staysOn habit = iota
	// leaves is away from Friday afternoon to Monday morning.
	leaves
	// insists comes back after a reset with both old numbers, again and again.
	insists
	// replays comes back after a reset with its old messages, but expects number 1.
	replays
)

// part is a client's part in the week.
type part struct {
	name   string
	resets string
	habit  habit
	what   string
}

// fixParts are played on each engine.
var fixParts = []part{
	{"STEADY", never, staysOn, "its sequence numbers continue; it trades through each midnight"},
	{"DAILY", daily, staysOn, "its numbers are reset each day"},
	{"WEEKLY", weekly, staysOn, "its numbers are reset on Sunday"},
	{"STALE", daily, insists, "returns with yesterday's numbers and stored orders"},
	{"AWAY", never, leaves, "away for the weekend, while its orders fill"},
	{"RESET", daily, leaves, "the same, and its numbers are reset meanwhile"},
}

// replayPart needs an engine that lets the drill fill its store, so only the own one plays it.
var replayPart = part{"REPLAY", daily, replays, "resends yesterday's orders after the reset"}

var ouchParts = []part{
	{"OUCH", never, staysOn, "its stream continues; it trades through each midnight"},
	{"ODAILY", daily, staysOn, "its stream restarts each day"},
	{"OAWAY", never, leaves, "away for the weekend, while its orders fill"},
}

// copyParts are the drop copies, one for each firm.
var copyParts = []part{
	{"COPY", never, staysOn, "drop copy; its sequence numbers continue"},
	{"COPY-DAILY", daily, staysOn, "drop copy; its numbers are reset each day"},
	{"COPY-AWAY", weekly, leaves, "drop copy; away while its numbers are reset"},
}

// cast makes the clients. The first one is STEADY on the own engine.
func (w *week) cast() {
	add := func(p part, firm int, engine string) *trader {
		t := newTrader(w, p, firms[firm%len(firms)], engine)
		w.traders = append(w.traders, t)
		return t
	}
	for i, p := range append(slices.Clone(fixParts), replayPart) {
		t := add(p, i, ownEngineName)
		t.line = newFIXClient(t, newOwnEngine)
	}
	for n, stock := range w.o.Stock {
		for i, p := range fixParts {
			p.name = fmt.Sprintf("%s-%d", p.name, n+1)
			t := add(p, i+n+1, stock.Name)
			t.line = newFIXClient(t, stock.newEngine)
		}
	}
	for i, p := range ouchParts {
		t := add(p, i, ownEngineName)
		t.ouch, t.line = true, &ouchClient{t: t}
	}
	for i, p := range copyParts {
		t := add(p, i, ownEngineName)
		t.dropCopy, t.line = true, newFIXClient(t, newOwnEngine)
	}
	if w.o.Drawn {
		return
	}
	for i, p := range []part{slowPart, hastyPart} {
		t := add(p, i+1, ownEngineName) // The first firm sells to them.
		t.line = newFIXClient(t, newOwnEngine)
	}
}

// configure describes the venue. All other settings keep their defaults.
func (w *week) configure(c *config.Config) {
	c.Instruments, c.Participants, c.FIXSessions, c.OUCHAccounts = nil, firms, nil, nil
	for _, in := range instruments() {
		c.Instruments = append(c.Instruments, config.NewInstrument(in.symbol, price(in.tick), in.lot))
	}
	configureMoney(c)
	c.Day.BeginsAt, c.Day.TimeZone = "00:00", w.first.Location().String()
	w.currency = c.Web.Quote
	for _, t := range w.traders {
		t.password = rand.Text()[:logon.OUCHPasswordLen]
		if t.ouch {
			c.OUCHAccounts = append(c.OUCHAccounts, config.OUCHAccount{
				Username: t.name, Password: t.password, Participant: t.firm, ResetNumbers: t.resets,
			})
			continue
		}
		c.FIXSessions = append(c.FIXSessions, config.FIXSession{
			Sender: t.name, Target: cluster.Target, Participant: t.firm, DropCopy: t.dropCopy, ResetNumbers: t.resets,
			Username: t.name, PasswordHash: logon.HashPassword(t.password, logon.PassingHashCost),
		})
	}
}
