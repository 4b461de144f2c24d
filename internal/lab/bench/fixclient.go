package bench

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"strconv"
	"time"

	"exchange/book"
	"exchange/fix"
	"exchange/internal/cluster"
	"exchange/internal/lab/orderflow"
)

// fixClient is a FIX session. It makes orders from a template and counts answers without parsing
// them, so that it takes as little as it can of the machine that it shares with the exchange.
type fixClient struct {
	*pipeline
	sender  string
	firm    int // whose Account and parties the orders have; 0: they have none
	seq     uint64
	body    []byte
	prefix  string // of client order ids, different in each run
	stamp   string
	stamped time.Time
}

const (
	soh          = "\x01"
	transactTime = "60=20260102-10:00:00.000\x01"
)

func newFIXClient(sender string, firm int) *fixClient {
	return &fixClient{pipeline: &pipeline{}, sender: sender, firm: firm, seq: 1,
		prefix: strconv.FormatInt(time.Now().UnixNano()/1e6%1e9, 36) + "-"}
}

// dial begins the session anew, at the replica that takes it.
func (c *fixClient) dial(f *cluster.File) (*pipeline, error) {
	credentials := ""
	for _, s := range f.FIXSessions {
		if s.Sender == c.sender && s.Password != "" {
			credentials = "553=" + s.Username + "\x01554=" + s.Password + soh
		}
	}
	return c.dialAt(f.Addresses(cluster.Replica.FIXAddress), f.TLS, credentials)
}

// dialAt is dial for any server. credentials are further fields of the Logon.
func (c *fixClient) dialAt(addresses []string, secure *tls.Config, credentials string) (*pipeline, error) {
	logon := []byte("98=0\x01108=3600\x01141=Y\x01" + credentials)
	return dialAny(addresses, func(address string) (p *pipeline, err error) {
		if p, err = dialPipeline(address, secure); err != nil {
			return nil, err
		}
		c.pipeline, c.seq, p.respond = p, 1, c.answerTestRequests
		p.request, p.answers, p.cancel, p.cancelAll = c.order, countFIX(isNewOrCancelled), c.cancelOrder, c.massCancel
		if err := p.ask(c.message(nil, "A", logon), countFIX(hasType('A'))); err != nil {
			p.conn.Close()
			return nil, fmt.Errorf("no Logon over FIX: %w", err)
		}
		return p, nil
	})
}

// answerTestRequests answers the TestRequests among the messages. Otherwise the exchange would keep
// all fills and cancels, and repeat them at the next Logon.
func (c *fixClient) answerTestRequests(messages []byte) error {
	for {
		_, rest, found := bytes.Cut(messages, []byte("\x01112="))
		if !found {
			return nil
		}
		id, _, _ := bytes.Cut(rest, []byte(soh))
		if _, err := c.conn.Write(c.message(nil, "0", fmt.Appendf(nil, "112=%s\x01", id))); err != nil {
			return err
		}
		messages = rest
	}
}

// message appends a message under the session's next number.
func (c *fixClient) message(dst []byte, msgType string, body []byte) []byte {
	if len(dst) == 0 && time.Since(c.stamped) > time.Millisecond { // once for what is sent together
		c.stamped = time.Now()
		c.stamp = c.stamped.UTC().Format("20060102-15:04:05.000")
	}
	var head [160]byte
	b := append(head[:0], "35="...)
	b = append(append(b, msgType...), "\x0134="...)
	b = strconv.AppendUint(b, c.seq, 10)
	b = append(append(append(b, "\x0149="...), c.sender...), "\x0152="...)
	b = append(append(append(append(b, c.stamp...), "\x0156="...), cluster.Target...), soh...)
	c.seq++
	start := len(dst)
	dst = append(dst, "8=FIX.4.4\x019="...)
	dst = strconv.AppendInt(dst, int64(len(b)+len(body)), 10)
	dst = append(append(append(dst, soh...), b...), body...)
	sum := byte(0)
	for _, c := range dst[start:] {
		sum += c
	}
	return append(dst, '1', '0', '=', '0'+sum/100, '0'+sum/10%10, '0'+sum%10, 1)
}

// beginBody begins a request with its Account, if it has one.
func (c *fixClient) beginBody() []byte {
	if c.firm == 0 {
		return c.body[:0]
	}
	return orderflow.AppendAccount(c.body[:0], c.firm)
}

func (c *fixClient) appendID(b []byte, order uint64) []byte {
	return strconv.AppendUint(append(append(append(b, c.prefix...), c.sender...), '-'), order, 10)
}

func fixSymbolOf(order uint64) string { return symbols[order/64%uint64(len(symbols))] }

// order appends a NewOrderSingle that rests.
func (c *fixClient) order(dst []byte) []byte {
	return c.newOrder(dst, fixSymbolOf(c.next), 100+c.next%64, '1', '0')
}

// newOrder appends the next NewOrderSingle.
func (c *fixClient) newOrder(dst []byte, symbol string, cents uint64, side, timeInForce byte) []byte {
	b := append(c.appendID(append(c.beginBody(), "11="...), c.next), soh...)
	if c.firm != 0 {
		b = orderflow.AppendParties(b, c.firm, c.next)
	}
	b = strconv.AppendUint(append(b, "38=100\x0140=2\x0144="...), cents/100, 10)
	b = append(append(b, '.', '0'+byte(cents/10%10), '0'+byte(cents%10)), "\x0154="...)
	b = append(append(append(b, side), "\x0155="...), symbol...)
	c.body = append(append(append(b, "\x0159="...), timeInForce), soh+transactTime...)
	c.next, c.entered = c.next+1, c.entered+1
	return c.message(dst, "D", c.body)
}

// cancelOrder appends an OrderCancelRequest for an order that order has made.
func (c *fixClient) cancelOrder(dst []byte, order uint64) []byte {
	b := strconv.AppendUint(append(c.beginBody(), "11=c"...), order, 10)
	b = c.appendID(append(b, "\x0141="...), order)
	b = append(append(b, "\x0138=100\x0154=1\x0155="...), fixSymbolOf(order)...)
	c.body = append(b, soh+transactTime...)
	return c.message(dst, "F", c.body)
}

// massCancel cancels all orders, instrument by instrument. The report of a mass cancel follows
// those of its orders.
func (c *fixClient) massCancel() error {
	for _, symbol := range symbols {
		body := fmt.Appendf(nil, "11=%s%s-q%d\x0155=%s\x01%s530=1\x01", c.prefix, c.sender, c.seq, symbol, transactTime)
		if err := c.ask(c.message(nil, "q", body), countFIX(hasType('r'))); err != nil {
			return err
		}
	}
	return nil
}

// fixMessage is a message from the first byte of its MsgType's value on.
type fixMessage []byte

// execType returns the ExecType of an ExecutionReport, and 0 for other messages.
func (m fixMessage) execType() byte {
	if _, rest, ok := bytes.Cut(m, []byte("\x01150=")); ok {
		return rest[0]
	}
	return 0
}

func hasType(msgType byte) func(fixMessage) bool {
	return func(m fixMessage) bool { return m[0] == msgType }
}

func isNewOrder(m fixMessage) bool { return m.execType() == '0' }

func isNewOrCancelled(m fixMessage) bool {
	execType := m.execType()
	return execType == '0' || execType == '4'
}

// countFIX counts the messages that are answers. Any other reject is an error, and so is a Logout.
func countFIX(isAnswer func(fixMessage) bool) counter {
	return func(b []byte) (answers, done int, err error) {
		for {
			at, length := done+len("8=FIX.4.4\x019="), 0
			for ; at < len(b) && b[at]-'0' <= 9; at++ {
				length = 10*length + int(b[at]-'0')
			}
			end := at + 1 + length + len("10=000\x01")
			if end > len(b) {
				return answers, done, nil
			}
			switch m := fixMessage(b[at+len("\x0135=") : end]); {
			case isAnswer(m):
				answers++
			case m[0] == '5':
				return answers, done, fmt.Errorf("the session has ended: %s", fix.Readable(b[done:end]))
			case m[0] == '3', m[0] == '9', m[0] == 'j', m.execType() == '8':
				return answers, done, fmt.Errorf("%w: %s", errRejected, fix.Readable(b[done:end]))
			}
			done = end
		}
	}
}

// fixCodecFigures measures reading and checking an order, and writing a report.
func fixCodecFigures(c clients) []Figure {
	order := c.fixClient(1).order(nil)
	var m fix.Message
	report := book.Event{Kind: book.Accepted, Session: 7, OutSeq: 123456, Index: 9876543, Time: 1709251198123456789,
		OrderID: 4711, Instrument: 1, Price: 10125, Qty: 100, Leaves: 100}
	copy(report.ClientID[:], "order-00001234")
	ctx := &fix.EncodeContext{Version: fix.FIX44, Sender: cluster.Target, Target: fixSender(1),
		SendingTime: report.Time, Directory: oneInstrument{}}
	if !c.plain {
		report.SetDetails(1)
	}
	var buf []byte
	return []Figure{meanFigure("parse", func() {
		if err := m.Parse(fix.FIX44, order); err != nil {
			panic("bench: its own order does not parse: " + err.Error())
		}
	}), meanFigure("encode", func() { buf = fix.EncodeEvent(buf[:0], &report, ctx) })}
}

// oneInstrument is a fix.Directory with one instrument, and the details of one client.
type oneInstrument struct{ fix.EmptyDirectory }

func (oneInstrument) InstrumentByNumber(uint16) (fix.Instrument, bool) {
	return fix.Instrument{Symbol: "ABC", Number: 1, Tick: 100, Lot: 1}, true
}

func (oneInstrument) Details(uint32) (book.Details, bool) {
	return book.Details{Fields: string(orderflow.AppendCarried(nil, 1, 1))}, true
}
