package book

import (
	"bytes"
	"math"
	"reflect"
	"slices"
	"testing"

	"exchange/book/internal/clientid"
)

// largest returns a value whose numeric fields are near their maximum values. Neighbouring numeric
// fields differ, so a test fails if an accessor swaps them. All boolean fields are true.
func largest[T any]() (view T) {
	below := uint64(0)
	var fill func(v reflect.Value)
	fill = func(v reflect.Value) {
		below++
		switch {
		case v.Kind() == reflect.Struct:
			for i := range v.NumField() {
				fill(reflect.NewAt(v.Field(i).Type(), v.Field(i).Addr().UnsafePointer()).Elem())
			}
		case v.Kind() == reflect.Array:
			for i := range v.Len() {
				fill(v.Index(i))
			}
		case v.CanInt():
			v.SetInt(math.MaxInt64>>(64-v.Type().Bits()) - int64(below%100))
		case v.CanUint():
			v.SetUint(math.MaxUint64>>(64-v.Type().Bits()) - below%100)
		default:
			v.SetBool(true)
		}
	}
	fill(reflect.ValueOf(&view).Elem())
	return view
}

func wantEqual[T comparable](t *testing.T, want, got T) {
	t.Helper()
	if got != want {
		t.Errorf("%T: got %+v, want %+v", want, got, want)
	}
}

// throughLog returns the command after it has been encoded and decoded, as in the log.
func throughLog(t *testing.T, c Command) *Command {
	t.Helper()
	var read Command
	if _, err := DecodeCommand(c.AppendTo(nil), &read); err != nil {
		t.Fatal(err)
	}
	return &read
}

func throughStore(t *testing.T, e Event) *Event {
	t.Helper()
	var read Event
	if _, err := DecodeEvent(e.AppendTo(nil), &read); err != nil {
		t.Fatal(err)
	}
	return &read
}

// A view is a struct, such as LogonTerms, that accessors pack into the fields of a command or an
// event. The tests below set all the views that can apply to one value, to check that none
// overwrites another.

func TestViewsOfLogons(t *testing.T) {
	terms, receipt, stream := largest[LogonTerms](), largest[Receipt](), largest[GatewayStream]()
	logon := Command{Kind: Logon}
	logon.SetLogonTerms(terms)
	logon.LogonTimes(math.MaxInt64, math.MaxInt64-1)
	logon.LogonAt(math.MaxUint16, math.MaxUint32)
	logon.Confirm(receipt)
	c := throughLog(t, logon)
	sent, arrived := c.SentAndArrived()
	wantEqual(t, terms, c.LogonTerms())
	wantEqual(t, receipt, c.receipt())
	wantEqual(t, [...]int64{math.MaxInt64, math.MaxInt64 - 1, math.MaxUint16}, [...]int64{sent, arrived, int64(c.Gateway())})
	wantEqual(t, [...]bool{true, false}, [...]bool{c.findsSilent(math.MaxUint32), c.findsSilent(1)})

	c = throughLog(t, GatewayCommand(GatewayOpens, math.MaxUint16, stream))
	wantEqual(t, stream, c.gatewayStream())
	wantEqual(t, math.MaxUint16, c.Gateway())

	overFIX, overOUCH := Event{Kind: SessionMessageSent}, Event{Kind: SessionMessageSent}
	overFIX.setFIXLogon(largest[FIXLogon]())
	overOUCH.setOUCHLogin(largest[OUCHLogin]())
	for _, e := range []*Event{&overFIX, &overOUCH} {
		e.setGateway(MaxGateway)
		e.setNextInbound(math.MaxUint64)
		*e = *throughStore(t, *e)
		wantEqual(t, math.MaxUint64, e.NextInbound())
		wantEqual(t, [...]bool{false, true}, [...]bool{e.ForOtherGateway(MaxGateway), e.ForOtherGateway(1)})
	}
	wantEqual(t, largest[FIXLogon](), overFIX.FIXLogon())
	wantEqual(t, largest[OUCHLogin](), overOUCH.OUCHLogin())
}

func TestViewsOfSessionMessages(t *testing.T) {
	text := largest[[MaxText]byte]()
	message := Command{Kind: SessionMessage}
	message.SkipTo(math.MaxUint64)
	message.setText(text[:])
	message.Confirm(largest[Receipt]())
	c := throughLog(t, message)
	wantEqual(t, math.MaxUint64, c.skipsTo())
	wantEqual(t, text, [MaxText]byte(c.appendText(nil)))
	wantEqual(t, largest[Receipt](), c.receipt())

	e := Event{Kind: SessionMessageSent}
	e.setText(text[:])
	e.setLastOutbound(math.MaxUint64)
	wantEqual(t, [...]ClientID{c.ClientID, c.OrigID}, [...]ClientID{e.ClientID, e.OrigID})
	wantEqual(t, math.MaxUint64, throughStore(t, e).LastOutbound())
}

func TestViewsOfRequests(t *testing.T) {
	for bit := uint16(1); bit != 0; bit <<= 1 {
		replace, overOUCH := Command{Kind: Replace}, Command{Kind: Replace, Protocol: OUCH}
		replace.SetOrderID(math.MaxUint64)
		replace.Say(bit)
		overOUCH.SayOverOUCH(bit)
		overOUCH.RefuseOverOUCH(UnsupportedOrder, math.MaxUint16)
		c, o, rejected := throughLog(t, replace), throughLog(t, overOUCH), Event{Kind: Rejected}
		rejected.repeatRejectCode(o)
		wantEqual(t, math.MaxUint64, c.OrderID())
		wantEqual(t, [...]bool{true, false, true, false}, [...]bool{c.Says(bit), c.Says(^bit), o.saysOverOUCH(bit), o.saysOverOUCH(^bit)})
		wantEqual(t, math.MaxUint16, throughStore(t, rejected).RejectCode())
	}
	enter := Command{Kind: Enter, Protocol: Web}
	enter.SetFunds(math.MaxUint64)
	wantEqual(t, math.MaxUint64, throughLog(t, enter).Funds())
}

func TestViewsOfReports(t *testing.T) {
	told := Event{Kind: Told}
	told.SetDetails(math.MaxUint32 - 1)
	told.setEnded(math.MaxUint8)
	told.setStatusCount(largest[StatusCount]())
	e := throughStore(t, told)
	wantEqual(t, math.MaxUint32-1, e.Details())
	wantEqual(t, math.MaxUint8, e.Ended())
	wantEqual(t, largest[StatusCount](), e.StatusCount())

	rejected := Event{Kind: Rejected}
	rejected.setReason(AboveMaxValue, math.MaxInt64)
	wantEqual(t, math.MaxInt64, throughStore(t, rejected).Limit())

	answer, cancelled := largest[massCancelAnswer](), Event{Kind: MassCancelled}
	cancelled.setMassCancelAnswer(answer)
	cancelled.Index = answer.firstIndex
	outcome := throughStore(t, cancelled).massCancelOutcome()
	wantEqual(t, answer, repeatedMassCancel(&outcome))
}

// The values that accessors have packed into a report must survive in its drop copy. They must also
// survive when the report or its copy is sent again after a reset of the sequence numbers.
func TestViewsOfRepeatedReports(t *testing.T) {
	report := Event{Kind: TradeCancelled, Session: math.MaxUint16, OutSeq: math.MaxUint64, Index: math.MaxUint64 - 1, Time: math.MaxInt64}
	report.SetDetails(math.MaxUint32)
	report.setAmends(largest[AmendedFill]())
	var dropCopy Event
	dropCopy.setCopyOf(&report)
	dropCopy.Session, dropCopy.OutSeq = 1, 2
	for _, first := range []Event{report, dropCopy} {
		carried := first
		carried.Kind, carried.Index, carried.Time, carried.OutSeq = CarriedOver, 3, 4, 5
		carried.setOriginal(&first)
		for _, e := range []Event{*throughStore(t, first), throughStore(t, carried).Original()} {
			session, outSeq := e.Source()
			wantEqual(t, [...]any{report.Kind, report.Index, report.Time, report.Session, report.OutSeq},
				[...]any{e.Kind, e.Index, e.Time, session, outSeq})
			wantEqual(t, report.Details(), e.Details())
			wantEqual(t, largest[AmendedFill](), e.Amends())
		}
	}
}

func TestViewsOfInstruments(t *testing.T) {
	l, event := largest[listed](), Event{Kind: InstrumentListed}
	for _, l.decimals = range []Decimals{MakeDecimals(MaxPriceDecimals, MaxQuantityDecimals), MakeDecimals(0, 0)} {
		event.setListed(&l)
		e := throughStore(t, event)
		wantEqual(t, l, listed{e.Instrument, e.Locate(), e.ClientID, e.OrigID, e.Price, e.Qty, e.Decimals()})
	}
	for phase := range tradingPhases {
		for _, halted := range []bool{false, true} {
			event = Event{Kind: TradingStateChanged}
			event.setTradingState(phase, halted)
			wantEqual(t, phase, throughStore(t, event).TradingPhase())
			wantEqual(t, halted, throughStore(t, event).Halted())
		}
	}
	event = Event{Kind: Indicated}
	event.setIndication(largest[Indication]())
	wantEqual(t, largest[Indication](), throughStore(t, event).Indication())
	event = Event{Kind: CallTimed}
	event.setCallTiming(largest[CallTiming]())
	wantEqual(t, largest[CallTiming](), throughStore(t, event).CallTiming())
}

func TestViewsOfTrades(t *testing.T) {
	request, command, event := largest[TradeRequest](), Command{Kind: CaptureTrades}, Event{Kind: SessionMessageSent}
	command.SetTradeRequest(&request)
	event.repeatCapture(throughLog(t, command))
	wantEqual(t, request, throughStore(t, event).TradeRequest())

	sides := largest[[2]TradeReport]()
	buy := &sides[Buy]
	buy.Side, buy.Price, buy.Qty = Buy, MaxFeedPrice, MaxShares
	command.SetTradeReport(&request.ID, math.MaxUint64, buy)
	event.repeatCapture(throughLog(t, command))
	event.setSnapshotPlace(math.MaxInt64, true)
	report, total, last := throughStore(t, event).TradeReport()
	wantEqual(t, *buy, report)
	wantEqual(t, [...]any{request.ID, uint64(math.MaxUint64), int64(math.MaxInt64), true},
		[...]any{event.ClientID, command.reportPosition(), total, last})

	own, sell := sides[Sell], *buy
	sell.Side, sell.Resting, sell.Session, sell.OutSeq = Sell, false, own.Session, own.OutSeq
	sell.OrderID, sell.ClientID, sell.Details, sell.Fee = own.OrderID, own.ClientID, own.Details, own.Fee
	var events []Event
	for _, r := range []TradeReport{*buy, sell} {
		events = append(events, Event{Kind: TradeCancelled, Match: r.Match, OldRef: r.Corrects, Index: r.Index, OutSeq: r.OutSeq,
			Time: r.Time, Session: r.Session, Instrument: r.Instrument, LastPrice: r.Price, LastQty: r.Qty, Code: r.Code,
			Resting: r.Resting, Side: r.Side, OrderID: r.OrderID, ClientID: r.ClientID, Fee: r.Fee})
		events[len(events)-1].SetDetails(r.Details)
	}
	event = Event{}
	event.setLogged(TradeEvents{First: &events[0], Second: &events[1]}, math.MaxUint64)
	e := throughStore(t, event)
	wantEqual(t, [...]TradeReport{*buy, sell}, [...]TradeReport{e.LoggedSide(Buy), e.LoggedSide(Sell)})
	wantEqual(t, math.MaxUint64, e.TradeDay())
}

func TestViewsOfTheLeadersCommands(t *testing.T) {
	wantEqual(t, largest[Bounds](), throughLog(t, largest[Bounds]().Command()).bounds())
	wantEqual(t, largest[phasePoint](), throughLog(t, largest[phasePoint]().command(1)).phasePoint())

	record, id := largest[IDRecord](), largest[ClientID]()
	wantEqual(t, record, throughLog(t, record.Command(1, &id)).recalled())

	fields := largest[[MaxRecordLen]byte]()
	c := throughLog(t, largest[recordHead]().part(fields[:], MaxRecordLen-MaxText))
	head, offset := c.recordPart()
	wantEqual(t, largest[recordHead](), head)
	if !bytes.Equal(c.appendText(nil), fields[offset:]) {
		t.Errorf("the part at %d has %x", offset, c.appendText(nil))
	}
}

func TestTradesInSkipsWhatIsNoNewTrade(t *testing.T) {
	events := []Event{
		{Kind: Accepted},
		{Kind: Filled, Resting: true, Side: Sell}, {Kind: Filled},
		{Kind: Cancelled, Resting: true}, // self-trade prevention sets Resting, but this is not a trade
		{Kind: TradeCancelled, Resting: true, Code: Correction}, {Kind: TradeCancelled, Side: Sell, Code: Correction},
		{Kind: Filled, Resting: true, Code: Correction}, {Kind: Filled, Side: Sell, Code: Correction},
		{Kind: Filled, Resting: true, Flags: DropCopy}, {Kind: Filled, Flags: DropCopy},
		{Kind: CarriedOver, Resting: true}, {Kind: CarriedOver},
	}
	var at []int
	for trade := range TradesIn(events) {
		at = append(at, trade.At)
		if trade.First != &events[trade.At] || trade.Second != &events[trade.At+1] || trade.Of(Buy).Side != Buy || trade.Of(Sell).Side != Sell {
			t.Errorf("the trade at %d has other events", trade.At)
		}
	}
	if want := []int{1, 4, 6}; !slices.Equal(at, want) {
		t.Errorf("trades at %v, want %v", at, want)
	}
}

func TestClientIDAsText(t *testing.T) {
	long := string(bytes.Repeat([]byte{'x'}, clientid.Len))
	for text, want := range map[string]string{"": "", "a": "a", "a\x00b": "a", long: long, long + "y": long} {
		id := MakeClientID(text)
		wantEqual(t, want, id.Text())
	}
}
