package bench

import (
	"crypto/tls"
	"encoding/binary"
	"fmt"

	"exchange/internal/cluster"
	"exchange/ouch"
	"exchange/ouch/soupbin"
)

// ouchInRow is how many orders in a row are of one instrument. A round's orders are cancelled
// instrument by instrument: all at once would keep the leader's loop longer than it may be silent.
const ouchInRow = 6_000

// soupClient is a SoupBinTCP session, of OUCH or of the feed.
type soupClient struct {
	*pipeline
	soup soupbin.Client
}

func dialSoup(address string, secure *tls.Config, user, password string) (c *soupClient, err error) {
	c = &soupClient{soup: soupbin.MakeClient(soupbin.Session{}, 0)}
	c.pipeline, err = dialPipeline(address, secure)
	if err != nil {
		return nil, err
	}
	_, err = c.conn.Write(c.soup.Login(nil, user, password, 0))
	for err == nil && !c.soup.LoggedIn() {
		_, _, err = c.receive(c.count(func([]byte) (bool, error) { return false, nil }))
	}
	if err != nil {
		c.conn.Close()
		return nil, fmt.Errorf("no login at %s: %w", address, err)
	}
	return c, nil
}

// count counts the sequenced messages that are answers.
func (c *soupClient) count(isAnswer func(message []byte) (bool, error)) counter {
	return func(b []byte) (answers, done int, err error) {
		for {
			e, n, err := c.soup.Receive(b[done:], 0)
			if err != nil || n == 0 {
				return answers, done, err
			}
			done += n
			switch e.Kind {
			case soupbin.LoginWasRejected:
				return answers, done, fmt.Errorf("login refused: %v", e.Reason)
			case soupbin.SequencedData:
				if is, err := isAnswer(e.Message); err != nil {
					return answers, done, err
				} else if is {
					answers++
				}
			}
		}
	}
}

// ouchClient is an OUCH account.
type ouchClient struct {
	*soupClient
	resting int // orders that were accepted on this connection, less those that have ended
}

// dialOUCH logs an account in at the leader, and learns the number of its next order.
func dialOUCH(f *cluster.File, account string) (*ouchClient, error) {
	return dialOUCHAt(f.Addresses(cluster.Replica.OUCHAddress), f, account)
}

func dialOUCHAt(addresses []string, f *cluster.File, account string) (*ouchClient, error) {
	password := ""
	for _, a := range f.OUCH {
		if a.Username == account {
			password = a.Password
		}
	}
	return dialAny(addresses, func(address string) (*ouchClient, error) {
		soup, err := dialSoup(address, f.TLS, account, password)
		if err != nil {
			return nil, err
		}
		c := &ouchClient{soupClient: soup}
		c.heartbeat = []byte{0, 1, 'R'}
		c.request, c.answers, c.cancelAll = c.order, c.reports(ouch.Accepted, ouch.Canceled), c.massCancel
		c.cancel = func(dst []byte, order uint64) []byte {
			return appendUnsequenced(dst, &ouch.Request{Type: ouch.CancelOrder, UserRefNum: uint32(order)})
		}
		if err := c.query(nil); err != nil {
			c.conn.Close()
			return nil, err
		}
		return c, nil
	})
}

// reports counts the reports of two types. A reject is an error.
func (c *ouchClient) reports(one, other ouch.ReportType) counter {
	return c.count(func(m []byte) (bool, error) {
		report := ouch.ReportType(m[0])
		switch report {
		case ouch.Accepted:
			c.resting++
		case ouch.Canceled, ouch.Executed: // no client has an order filled in part
			c.resting = max(c.resting-1, 0)
		case ouch.QueryAnswer:
			c.next = uint64(binary.BigEndian.Uint32(m[9:]))
		case ouch.Rejected:
			return false, fmt.Errorf("%w: order %d: %v", errRejected, binary.BigEndian.Uint32(m[9:]),
				ouch.RejectReason(binary.BigEndian.Uint16(m[13:])))
		}
		return report == one || report == other, nil
	})
}

// query sends requests, then asks for the number of the next order and waits for that answer.
func (c *ouchClient) query(requests []byte) error {
	return c.ask(appendUnsequenced(requests, &ouch.Request{Type: ouch.AccountQuery}), c.reports(ouch.QueryAnswer, 0))
}

// massCancel cancels all orders, instrument by instrument. It waits for each order's report: a mass
// cancel is done in pieces, which must not go on in the next round.
func (c *ouchClient) massCancel() (err error) {
	for _, symbol := range symbols {
		q := ouch.Request{Type: ouch.MassCancel, UserRefNum: uint32(c.next), Firm: ouch.MakeFirm(""),
			Symbol: ouch.MakeSymbol(symbol)}
		if err := c.query(appendUnsequenced(nil, &q)); err != nil {
			return err
		}
	}
	for c.resting > 0 && err == nil {
		err = c.await(c.answers)
	}
	return err
}

// order appends an order that rests.
func (c *ouchClient) order(dst []byte) []byte {
	return c.enter(dst, ouchOrder(symbols[c.next/ouchInRow%uint64(len(symbols))], 100+c.next%64))
}

// enter appends an order under the next number.
func (c *ouchClient) enter(dst []byte, q ouch.Request) []byte {
	q.UserRefNum = uint32(c.next)
	c.next, c.entered = c.next+1, c.entered+1
	return appendUnsequenced(dst, &q)
}

// ouchOrder is an order to buy, without its number.
func ouchOrder(symbol string, cents uint64) ouch.Request {
	return ouch.Request{Type: ouch.EnterOrder, Side: ouch.SideBuy, Quantity: 100, Symbol: ouch.MakeSymbol(symbol),
		Price: 100 * cents, TimeInForce: ouch.TIFDay, Display: ouch.DisplayVisible, Capacity: ouch.CapacityPrincipal,
		Sweep: 'N', Cross: ouch.CrossNone, ClOrdID: ouch.MakeClOrdID("bench")}
}

// appendUnsequenced appends a request as a packet: the length is known when it is written.
func appendUnsequenced(dst []byte, q *ouch.Request) []byte {
	start := len(dst)
	dst = q.AppendTo(append(dst, 0, 0, 'U'))
	binary.BigEndian.PutUint16(dst[start:], uint16(len(dst)-start-2))
	return dst
}

// ouchCodecFigures measures reading an order and writing its report.
func ouchCodecFigures(clients) []Figure {
	q := ouchOrder(symbols[0], 100)
	order := q.AppendTo(nil)
	report := ouch.Report{Type: ouch.Accepted, UserRefNum: 7, Side: 'B', Quantity: 100, Symbol: q.Symbol, Price: 1_0000,
		TimeInForce: '0', Display: 'Y', OrderRef: 7, Capacity: 'P', Sweep: 'N', Cross: 'N', State: 'L', ClOrdID: q.ClOrdID}
	buf := make([]byte, 0, ouch.MaxReport)
	return []Figure{meanFigure("parse", func() {
		if q.Parse(order) != nil {
			panic("bench: its own order does not parse")
		}
	}), meanFigure("encode", func() { buf = report.AppendTo(buf[:0]) })}
}
