package fix

import (
	"math"
	"slices"

	"exchange/book"
)

// Trade capture answers a TradeCaptureReportRequest (AD) from the day's log of trades.
// book/trade_capture_requests.go has the steps, and trade_capture_reports.go the messages. The caller reads
// the log, as it reads the reports for a resend: see CaptureTrades.

// TradeLogSource is what a Directory has besides if the exchange keeps a log of trades. If names
// of participants are used again, it also has the method OwnerReplaced(session uint16) bool, which
// tells whether the name of a session's participant has gone to a new person.
type TradeLogSource interface {
	// TradeLogAfter is book.Market.TradeLogAfter. Once logs is true, both results stay.
	TradeLogAfter() (match uint64, logs bool)
	// Participant names the participant of a session.
	Participant(session uint16) string
}

// AllParticipants in SessionConfig.TradeCapture entitles a session to all trades.
const AllParticipants = "*"

// A TradeReader gives some successive entries of a day's log, from a number on. Behind the last one
// of a day that has ended, it gives the first ones of the next day. It gives none if there are none
// yet. kept is false if the entries are no longer kept. They are valid until the next call.
type TradeReader func(day, from uint64) (logged []book.Event, kept bool)

// reportsUnderWay is how many reports may wait for their numbers before more of the log is read.
// It keeps a long answer from filling the queue that orders share with it.
const reportsUnderWay = 64

// captures are the requests that a connection answers.
type captures struct {
	all []capture // at most book.MaxTradeRequests
	// awaited is how many requests the book has yet to give back. Input waits for them.
	awaited  int
	underWay int
}

type capture struct {
	book.TradeRequest
	// noted is the position that the book has.
	noted uint64
	// While Total is negative: the next position to count, the count, and the end of the reports.
	counting, count, countedEnd uint64
}

// tradeCaptureRequest begins or ends a request. Input waits until the book gives a new one back.
func (a *Acceptor) tradeCaptureRequest(in *inbound) {
	source, is := a.dir.(TradeLogSource)
	if !is {
		a.unsupported(in)
		return
	}
	if _, logs := source.TradeLogAfter(); !logs {
		a.refuseRequest(in, businessOther, "not supported until all replicas are upgraded", in.m.get(tagTradeRequestID))
		return
	}
	if !a.clientIDs(in, tagTradeRequestID) {
		return
	}
	r, k := a.tradeRequest(in.m), &a.captures
	same := func(c capture) bool { return r.Replaces(&c.TradeRequest) }
	switch replaces := slices.ContainsFunc(k.all, same); {
	case in.m.is(tagSubscriptionRequestType, '2'):
		r = (book.TradeRequest{ID: r.ID, Type: r.Type, Result: captureEnded})
		if !slices.ContainsFunc(k.all, same) {
			r.Result = captureUnknown
		}
	case r.Result == captureAccepted && !replaces && len(k.all) == book.MaxTradeRequests:
		r.Result = captureTooMany
	}
	code := book.CaptureBegins
	if r.Result == captureAccepted {
		k.awaited++
	} else {
		code, r.Options = book.CaptureAnswers, r.Options|book.RequestEnds
	}
	k.all = slices.DeleteFunc(k.all, same)
	c := a.orderCommand(book.CaptureTrades, in)
	c.Code, c.Flags = code, 0
	c.SetTradeRequest(&r)
}

// tradeRequest reads what a request selects. A field that might leave trades out refuses it.
func (a *Acceptor) tradeRequest(m *Message) book.TradeRequest {
	kind, _ := parseUint(m.get(tagTradeRequestType))
	r := book.TradeRequest{Type: uint8(kind), To: math.MaxInt64, Total: -1}
	refuse := func(result uint8, tag int) {
		if r.Result == captureAccepted {
			r.Result, r.ResultTag = result, uint16(tag)
		}
	}
	copy(r.ID[:], m.get(tagTradeRequestID))
	if kind > 1 {
		refuse(captureWrongType, 0)
	}
	v := a.session.Version
	for i := 3; i < len(m.fields); i = v.behindField(m, i) {
		switch tag, value := int(m.fields[i].tag), m.valueAt(i); tag {
		case tagTradeRequestID, tagTradeRequestType, tagText:
		case tagSubscriptionRequestType:
			if value[0] == '1' {
				r.Options |= book.Subscribes
			}
		case tagSymbol:
			in, known := a.dir.Instrument(value)
			r.Instrument = in.Number
			if !known && string(value) != noSymbol {
				refuse(captureUnknownSymbol, 0)
			}
		case tagSide:
			side, known := parseSide(value)
			r.Options |= book.WithoutSells >> side
			if !known || isShort(value) {
				refuse(captureWrongField, tag)
			}
		case tagNoDates:
			if !a.tradeTimes(m, i, &r) {
				refuse(captureWrongField, tag)
			}
		default:
			namesSymbol := m.has(tagSymbol) && slices.Contains(describesInstrument, tag)
			inBand := tag == tagResponseTransportType && value[0] == '0'
			if v.fields[tag].place == inBody && !namesSymbol && !inBand && !a.usual(m, tag, value) {
				refuse(captureWrongField, tag)
			}
		}
	}
	return r
}

// describesInstrument are the fields that engines send beside a Symbol.
var describesInstrument = append([]int{tagSecurityIDSource, tagSecurityExchange, tagProduct, tagCFICode}, namesInstrument...)

// tradeTimes reads the group NoDates (580) at a position: where the trades begin, and perhaps where
// they end. Without a TransactTime, the range begins with the first date and includes the second.
// It returns false if the group has more.
func (a *Acceptor) tradeTimes(m *Message, at int, r *book.TradeRequest) bool {
	zones, dates := timeZones(a.dir), 0
	for i, end := at+1, a.session.Version.behindField(m, at); i < end; i++ {
		switch tag := m.fields[i].tag; {
		case tag == tagTradeDate && dates < 2:
			date, _ := parseDate(m.valueAt(i))
			date = min(max(date, 1), lastExpireDay)
			dates++
			if dates == 1 {
				r.From = endOfDate(date-1, zones[len(zones)-1])
			} else {
				r.To = endOfDate(date, zones[len(zones)-1])
			}
		case tag == tagTransactTime && dates == 1:
			r.From, _ = parseTimestamp(m.valueAt(i), &m.seconds)
		case tag == tagTransactTime:
			r.To, _ = parseTimestamp(m.valueAt(i), &m.seconds)
		default:
			return false
		}
	}
	r.From = max(r.From, 1) // 0 asks for the present trading day
	return true
}

// isCapture tells whether an event is of trade capture, with one of the book's codes for that.
func (a *Acceptor) isCapture(ev *book.Event, code byte) bool {
	return ev.Kind == book.SessionMessageSent && ev.Code == code && a.cfg.Application == nil
}

// beginCapture takes a request that the book gives back, and goes on with the input.
func (a *Acceptor) beginCapture(now int64, ev *book.Event) {
	k, r := &a.captures, ev.TradeRequest()
	if ev.Epoch != a.epoch || k.awaited == 0 {
		return
	}
	k.all = append(k.all, capture{TradeRequest: r, noted: r.Next, counting: r.Next})
	k.awaited--
	if a.state == stateActive {
		a.readKept(now)
	}
	a.readFrames(now)
}

// Captures tells whether CaptureTrades may have something to do.
func (a *Acceptor) Captures() bool {
	return len(a.captures.all) > 0 && a.captures.underWay < reportsUnderWay && a.state == stateActive && !a.resend.active
}

// CaptureTrades reads a piece of the log for each request, and makes the commands that send its
// reports. It tells whether there may be more to read now. The caller calls it when it has
// delivered all events, and after each Tick.
func (a *Acceptor) CaptureTrades(read TradeReader) (more bool) {
	if !a.Captures() {
		return false
	}
	for i := range a.captures.all {
		if c := &a.captures.all[i]; c.Total < 0 {
			more = a.countTrades(c, read) || more
		} else {
			more = a.reportTrades(c, read) || more
		}
	}
	a.captures.all = slices.DeleteFunc(a.captures.all, func(c capture) bool { return c.Done() })
	return more
}

// countTrades goes through a piece of the snapshot. Behind the last piece it answers the request.
func (a *Acceptor) countTrades(c *capture, read TradeReader) (more bool) {
	if c.Options&book.BeforeLog != 0 {
		a.refuseCapture(c, captureBeforeLog)
		return false
	}
	if c.From >= c.To {
		a.refuseCapture(c, captureWrongTimes)
		return false
	}
	if c.counting >= c.End {
		c.Total = int64(c.count)
		if c.Total == 0 {
			c.Next = c.End
		} else {
			c.End = c.countedEnd // so that the last report is known
		}
		a.submitCapture(book.CaptureAnswers, c)
		return true
	}
	logged, kept := read(c.Day, c.counting/2)
	if !kept || len(logged) > 0 && logged[0].TradeDay() != c.Day {
		a.refuseCapture(c, captureNotKept)
		return false
	}
	for ; len(logged) > 0 && c.counting < c.End; c.counting++ {
		if _, selected := a.selects(c, &logged[0], c.counting); selected {
			c.count, c.countedEnd = c.count+1, c.counting+1
		}
		logged, more = logged[c.counting%2:], true
	}
	return more
}

// reportTrades sends the reports of a piece of the log.
func (a *Acceptor) reportTrades(c *capture, read TradeReader) (more bool) {
	logged, kept := read(c.Day, c.Next/2)
	if !kept {
		a.refuseCapture(c, captureNotKept)
		return false
	}
	if len(logged) > 0 && logged[0].TradeDay() != c.Day {
		c.Day, c.Next, c.End = logged[0].TradeDay(), book.FirstPosition, 0
		a.submitCapture(book.CaptureAdvances, c)
	}
	for ; len(logged) > 0 && !c.Done(); c.Next++ {
		if t, selected := a.selects(c, &logged[0], c.Next); selected {
			report := a.command(book.CaptureTrades, 0)
			report.Code, c.noted = book.CaptureReports, c.Next+1
			report.SetTradeReport(&c.ID, c.Next, &t)
			a.captures.underWay++
		}
		logged, more = logged[c.Next%2:], true
	}
	if c.Done() && c.noted != c.Next { // the session's entitlement has changed since the count
		a.submitCapture(book.CaptureAdvances, c)
	}
	return more
}

// selects gives the side of a trade that is at a position, and tells whether it is reported.
func (a *Acceptor) selects(c *capture, logged *book.Event, position uint64) (book.TradeReport, bool) {
	t := logged.LoggedSide(book.Side(position % 2))
	if t.Cancel && t.Code == book.Correction || // the new trade reports both
		c.Options&(book.WithoutBuys<<t.Side) != 0 || t.Time < c.From || t.Time >= c.To {
		return t, false
	}
	if !a.maySeeTradesOf(t.Session) {
		return t, false
	}
	return t, c.Instrument == 0 || c.Instrument == t.Instrument || a.present(c.Instrument) == a.present(t.Instrument)
}

// maySeeTradesOf tells whether this session is entitled to the trades of a session. A participant's
// name means only the person who has it now.
func (a *Acceptor) maySeeTradesOf(session uint16) bool {
	source, entitled := a.dir.(TradeLogSource), a.session.TradeCapture
	if slices.Contains(entitled, AllParticipants) {
		return true
	}
	persons, knows := a.dir.(interface{ OwnerReplaced(session uint16) bool })
	if knows && persons.OwnerReplaced(session) {
		return false
	}
	owner := source.Participant(session)
	return owner == source.Participant(a.session.Number) || slices.Contains(entitled, owner)
}

func (a *Acceptor) refuseCapture(c *capture, result uint8) {
	c.Result, c.Options = result, c.Options|book.RequestEnds
	a.submitCapture(book.CaptureAnswers, c)
}

func (a *Acceptor) submitCapture(code byte, c *capture) {
	command := a.command(book.CaptureTrades, 0)
	command.Code, c.noted = code, c.Next
	command.SetTradeRequest(&c.TradeRequest)
}

// noteCaptures tells the book what the requests have passed over, so that the next connection need
// not read that again.
func (a *Acceptor) noteCaptures() {
	for i := range a.captures.all {
		if c := &a.captures.all[i]; c.noted != c.Next {
			a.submitCapture(book.CaptureAdvances, c)
		}
	}
}
