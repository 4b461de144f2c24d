package week

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// The checks, by their names in the JSON report.
const (
	checkTwice    = "executed_twice"
	checkOutlived = "outlived_its_day"
	checkEarly    = "ended_early"
	checkClients  = "clients"
	checkNumbers  = "sequence_numbers"
	checkCopies   = "drop_copies"
	checkFeed     = "feed"
	checkREST     = "rest"
	checkExport   = "export"
	checkReplicas = "replicas"
	checkLedger   = "ledger"

	checkAnswers = "answers"
	checkCancels = "cancels"
	checkBooks   = "books"
	checkResumed = "resumed"
	checkLists   = "lists"
	checkBridge  = "bridge"
	checkAudit   = "audit_log"
	checkLogins  = "logins"
)

// checks are in the order of the report.
var checks = []Check{
	{Name: checkTwice, What: "no order was entered or executed twice"},
	{Name: checkOutlived, What: "no order outlived its day or its date"},
	{Name: checkEarly, What: "no order expired before its time"},
	{Name: checkClients, What: "each client has every report of its orders, with its Account"},
	{Name: checkNumbers, What: "no client got in with the sequence numbers from before a reset"},
	{Name: checkCopies, What: "the drop copies have what their firms' clients have"},
	{Name: checkFeed, What: "the feed has every trade, and the clients' open orders"},
	{Name: checkREST, What: "REST has the week's volume, candles and trades on each replica"},
	{Name: checkExport, What: "exchange trades has every trade and its parties on each replica"},
	{Name: checkReplicas, What: "the replicas have the same state, and count the same trades"},
	{Name: checkLedger, What: "after a restore, the ledger's exported and paged rows give every balance"},
}

// drawnChecks are those of a drawn plan. It checks the ledger on each day.
var drawnChecks = append(slices.Clone(checks[:len(checks)-1]), []Check{
	{Name: checkLedger, What: "the ledger gives every balance on each replica, and no booking hides a block"},
	{Name: checkAnswers, What: "every request was answered, and refused only for a reason that applied"},
	{Name: checkCancels, What: "every cancel, reduction and mass cancel took effect"},
	{Name: checkBooks, What: "GLIMPSE, REST and WebSocket agree with the feed on each replica"},
	{Name: checkResumed, What: "a reader that resumed has what an uninterrupted one has"},
	{Name: checkLists, What: "a customer's paged lists are whole on each replica"},
	{Name: checkBridge, What: "the bridge has published every trade and ledger row once"},
	{Name: checkAudit, What: "the audit log has every action with its values, and no secret"},
	{Name: checkLogins, What: "every revoked login still fails, and no replica logs a secret"},
}...)

// recentTrades is how many trades REST lists of an instrument.
const recentTrades = 1000

// judge compares the facts. A trade that any source knows must be in all of them.
type judge struct {
	*facts
	findings []Finding
	trades   map[uint64]*agreed
	matches  []uint64 // of trades, rising
}

// agreed is a trade as its first source has it, with the clients' reports of it.
type agreed struct {
	trade
	source string
	day    int           // by the feed or the export; -1: neither has it
	fills  map[byte]fill // by side
}

// fill is a client's report of a trade.
type fill struct {
	report
	view *view
}

// verdict returns all disagreements.
func (f *facts) verdict() []Finding {
	j := &judge{facts: f, findings: slices.Clone(f.incidents), trades: map[uint64]*agreed{}}
	views := make([]view, len(f.views))
	for i, v := range f.views {
		views[i] = v
		views[i].reports = j.distinct(v)
	}
	inFeed := j.gatherFeed()
	inExports := j.gatherExports()
	j.gatherFills(views)
	j.matches = slices.Sorted(maps.Keys(j.trades))
	for _, match := range j.matches {
		j.judgeTrade(j.trades[match], inFeed[match], inExports)
	}
	if f.counted != uint64(len(j.matches)) {
		j.find(checkReplicas, "the replicas count %d trades, the other sources have %d", f.counted, len(j.matches))
	}
	j.judgeOrders(views)
	j.judgeCopies(views)
	j.judgeBusts(views)
	for _, rest := range f.figures {
		j.judgeFigures(rest)
	}
	return j.findings
}

func (j *judge) find(check, format string, args ...any) {
	j.findings = append(j.findings, Finding{check, fmt.Sprintf(format, args...)})
}

func (v *view) check() string {
	if v.dropCopy {
		return checkCopies
	}
	return checkClients
}

// distinct drops the repetitions of a report. They must be marked, and have the same contents.
func (j *judge) distinct(v view) (reports []report) {
	seen := map[string]report{}
	for _, r := range v.reports {
		first, repeated := seen[r.execID]
		marked := r.again
		r.again = false
		switch {
		case !repeated || r.execID == "" || r.kind == execStatus:
			seen[r.execID], reports = r, append(reports, r)
		case r != first:
			j.find(v.check(), "%s got ExecID %s with two contents: %v, then %v", v.name, r.execID, first, r)
		case !marked:
			j.find(v.check(), "%s got ExecID %s twice, without PossResend", v.name, r.execID)
		}
	}
	return reports
}

// note compares a source's trade with that of the sources before it.
func (j *judge) note(check, source string, t trade, day int) *agreed {
	a := j.trades[t.match]
	if a == nil {
		a = &agreed{trade: t, source: source, day: -1, fills: map[byte]fill{}}
		j.trades[t.match] = a
	}
	if a.trade != t {
		j.find(check, "trade %d is %v for %s, but %v for %s", t.match, t, source, a.trade, a.source)
	}
	if a.day < 0 {
		a.day = day
	} else if day >= 0 && day != a.day {
		j.find(check, "trade %d is of session %s for %s, but of %s for %s",
			t.match, j.days[day].session, source, j.days[a.day].session, a.source)
	}
	return a
}

func (j *judge) gatherFeed() (has map[uint64]bool) {
	has = map[uint64]bool{}
	for day, session := range j.feed {
		if session.messages == 0 {
			j.find(checkFeed, "no message of session %s came", j.days[day].session)
		}
		for _, t := range session.trades {
			if has[t.match] {
				j.find(checkFeed, "trade %d is in the feed twice", t.match)
			}
			has[t.match] = true
			j.note(checkFeed, "the feed", t, day)
		}
	}
	return has
}

// gatherExports returns the rows of each export, by match number.
func (j *judge) gatherExports() (all []map[uint64]row) {
	for _, e := range j.exports {
		rows, source := map[uint64]row{}, fmt.Sprint("the export of replica ", e.replica)
		for _, r := range e.rows {
			if _, twice := rows[r.match]; twice {
				j.find(checkExport, "trade %d is in %s twice", r.match, source)
			}
			rows[r.match] = r
			day := slices.IndexFunc(j.days, func(d tradingDay) bool { return d.session == r.session })
			if day < 0 {
				j.find(checkExport, "trade %d is of the unknown session %q in %s", r.match, r.session, source)
			}
			j.note(checkExport, source, r.trade, day)
		}
		all = append(all, rows)
	}
	return all
}

func (r *report) trade() trade { return trade{r.match, r.symbol, r.lastQty, r.lastPrice} }

func (j *judge) gatherFills(views []view) {
	for i := range views {
		v := &views[i]
		for _, r := range v.reports {
			if r.kind != execTrade {
				continue
			}
			a := j.note(v.check(), v.name, r.trade(), -1)
			if other, twice := a.fills[r.side]; twice && !v.dropCopy {
				j.find(checkTwice, "one side of trade %d was reported twice: to %s and to %s",
					r.match, other.view.name, v.name)
			} else if !v.dropCopy {
				a.fills[r.side] = fill{r, v}
			}
		}
	}
}

// judgeTrade checks that the feed, both clients and each export have the trade.
func (j *judge) judgeTrade(a *agreed, inFeed bool, inExports []map[uint64]row) {
	if !inFeed {
		j.find(checkFeed, "trade %d (%v) is not in the feed; %s has it", a.match, a.trade, a.source)
	}
	var exported row
	for i, rows := range inExports {
		r, has := rows[a.match]
		if !has {
			j.find(checkExport, "trade %d (%v) is not in the export of replica %d", a.match, a.trade, j.exports[i].replica)
			continue
		}
		exported = r
		for _, side := range []byte{buy, sell} {
			if f, told := a.fills[side]; told && !f.is(r.party(side)) {
				j.find(checkExport, "the %s of trade %d is %v in the export of replica %d, but %v by the client's report",
					role(side), a.match, r.party(side), j.exports[i].replica, f.party())
			}
		}
	}
	for _, side := range []byte{buy, sell} {
		if _, told := a.fills[side]; !told && exported.party(side).firm != customerName {
			who := strings.TrimSpace(role(side) + " " + exported.party(side).client)
			j.find(checkClients, "the %s has no report of trade %d (%v)", who, a.match, a.trade)
		}
	}
}

func role(side byte) string {
	if side == buy {
		return "buyer"
	}
	return "seller"
}

func (r row) party(side byte) party {
	if side == buy {
		return r.buyer
	}
	return r.seller
}

func (f fill) party() party { return party{f.view.firm, f.view.name, f.orderID, f.account, f.execID} }

func (f fill) is(p party) bool {
	if f.view.ouch {
		p = party{firm: p.firm, client: p.client}
	}
	return p == f.party()
}

// judgeCopies compares each drop copy with the clients of its firm. A copy of a FIX report has the
// original's ExecID. An OUCH client has none, so its fills are found by their trades.
func (j *judge) judgeCopies(views []view) {
	type side struct {
		match uint64
		side  byte
	}
	for _, c := range views {
		if !c.dropCopy {
			continue
		}
		copies, fills := map[string]report{}, map[side]bool{}
		for _, r := range c.reports {
			copies[r.execID] = r
			if r.kind != execTrade {
				continue
			}
			f, told := j.trades[r.match].fills[r.side]
			if fills[side{r.match, r.side}] || told && f.view.firm != c.firm {
				j.find(checkCopies, "%s has a copy too many of the %s's side of trade %d", c.name, role(r.side), r.match)
			}
			fills[side{r.match, r.side}] = true
		}
		for _, v := range views {
			if v.dropCopy || v.firm != c.firm {
				continue
			}
			for _, r := range v.reports {
				id := r.order
				r.order = ""
				switch copied, has := copies[r.execID]; {
				case r.kind == execStatus || r.kind == execRejected: // they change no order
				case v.ouch && r.kind == execTrade && !fills[side{r.match, r.side}]:
					j.find(checkCopies, "%s lacks trade %d of order %s", c.name, r.match, id)
				case v.ouch:
				case !has:
					j.find(checkCopies, "%s lacks report %s (150=%c) of order %s", c.name, r.execID, r.kind, id)
				case copied != r:
					j.find(checkCopies, "report %s of order %s has other contents for %s than for %s: %v and %v",
						r.execID, id, c.name, v.name, copied, r)
				}
			}
		}
	}
}

// judgeBusts checks that each source which has a cancelled trade has its cancel too.
func (j *judge) judgeBusts(views []view) {
	compare := func(check, source string, has, want []uint64) {
		if text := difference(source, has, "the operator's trade cancels", want); text != "" {
			j.find(check, "%s", text)
		}
	}
	var inFeed []uint64
	for _, session := range j.feed {
		inFeed = append(inFeed, session.busted...)
	}
	compare(checkFeed, "the feed", inFeed, j.busted)
	for _, e := range j.exports {
		compare(checkExport, fmt.Sprint("the export of replica ", e.replica), e.busted, j.busted)
	}
	for _, v := range views {
		var has, want []uint64
		for _, r := range v.reports {
			if r.undoes != 0 {
				has = append(has, r.undoes)
			}
			if r.kind == execTrade && slices.Contains(j.busted, r.match) {
				want = append(want, r.match)
			}
		}
		compare(v.check(), v.name, has, want)
	}
}

// difference says how the items of a view differ from those of another one, in whichever sequence.
// It returns an empty text if both have the same.
func difference[T comparable](view string, has []T, other string, want []T) string {
	count := map[T]int{}
	for _, item := range has {
		count[item]++
	}
	for _, item := range want {
		count[item]--
	}
	for _, item := range slices.Concat(want, has) {
		if n := count[item]; n != 0 {
			how := map[bool]string{true: "missing", false: "too many"}[n < 0]
			return fmt.Sprintf("%s: %d items; %s: %d; %s: [%v]", view, len(has), other, len(want), how, item)
		}
	}
	return ""
}

// lastIrregular returns the number of the last trade that may be a correction or of an auction, or
// 0. REST lists an auction as one trade, and a correction sets no last price.
func (j *judge) lastIrregular() (match uint64) {
	for _, s := range j.feed {
		if n := min(s.irregular, len(s.trades)); n > 0 {
			match = s.trades[n-1].match
		}
	}
	return match
}

// judgeFigures compares what REST says of an instrument with its trades.
func (j *judge) judgeFigures(f figures) {
	var volume, last int64
	var recent []trade
	irregular := j.lastIrregular()
	for _, match := range slices.Backward(j.matches) {
		if t := j.trades[match].trade; t.symbol == f.symbol && !slices.Contains(j.busted, match) {
			t.match = 0
			volume += t.quantity
			if match > irregular && len(recent) < recentTrades {
				recent = append(recent, t)
			}
		}
	}
	if len(recent) > 0 {
		last = recent[0].price
	}
	if irregular != 0 {
		f.recent = f.recent[:min(len(f.recent), len(recent))]
	}
	where := fmt.Sprintf("%s at replica %d", f.symbol, f.replica)
	if f.volume30Days != volume {
		j.find(checkREST, "%s: the volume of 30 days is %d, but %d were traded", where, f.volume30Days, volume)
	}
	if f.candleVolume != volume {
		j.find(checkREST, "%s: the daily candles have a volume of %d, but %d were traded", where, f.candleVolume, volume)
	}
	if f.lastPrice != last && (last != 0 || irregular == 0) {
		j.find(checkREST, "%s: the last price is %s, but the last trade was at %s",
			where, price(f.lastPrice), price(last))
	}
	if !slices.Equal(f.recent, recent) {
		j.find(checkREST, "%s: the %d recent trades are not the last %d of the week", where, len(f.recent), len(recent))
	}
}
