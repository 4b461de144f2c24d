//go:build long && power

package endtoend

import (
	"context"
	"encoding/csv"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"exchange/book"
	"exchange/internal/client"
	"exchange/internal/client/rest"
	"exchange/internal/cluster"
	"exchange/internal/config"
)

// The buyer and the seller trade one share of ABC at a time over REST. The saver only gets
// deposits of 1 USD.
const (
	powerBuyer  = "BUYER"
	powerSeller = "SELLER"
	powerSaver  = "SAVER"
)

// powerLoad is the clients of a powered cluster, with everything that was acknowledged to them.
// A client repeats an unanswered request with the same id, and never repeats an accepted one.
type powerLoad struct {
	*powered
	keys     map[string]rest.Key
	urls     []string
	tokens   []string                // of the replicas at urls
	sessions map[string]*orderStream // by the export's name of the session
	requests atomic.Int64            // numbers the ids of orders and deposits
	pausing  atomic.Bool
	clients  sync.WaitGroup
	working  atomic.Int64

	mu       sync.Mutex
	orders   map[string]string // the order id of each client_oid
	trades   map[string]string // the trade id of each client_oid whose fill a client has seen
	deposits []string
	faults   []string
}

// newLoad funds the traders. The cluster must serve.
func (p *powered) newLoad() *powerLoad {
	l := &powerLoad{powered: p, keys: map[string]rest.Key{}, sessions: map[string]*orderStream{},
		orders: map[string]string{}, trades: map[string]string{}}
	for id := 1; id <= 3; id++ {
		l.urls, l.tokens = append(l.urls, "http://"+p.addresses[id]), append(l.tokens, p.token(id))
	}
	for _, name := range []string{powerBuyer, powerSeller} {
		l.keys[name] = decoded[rest.Key](p.t, p.admin("", "key", "add", name, "--max-rate", "0", "--json"))
	}
	p.admin("", "deposit", powerBuyer, "USD", "100000000", "--id", freshID())
	p.admin("", "deposit", powerSeller, "ABC", "10000000", "--id", freshID())
	p.t.Cleanup(l.clients.Wait) // The test's context has ended by then.
	return l
}

// addSessions adds a FIX and an OUCH client, whose orders rest in DEF. They keep their sequence
// numbers over each cut, and check that each order is answered once and in turn.
func (l *powerLoad) addSessions() {
	l.sessions["CLIENT1>EXCHANGE"] = l.streamOrders(client.Credentials{Sender: "CLIENT1", Target: "EXCHANGE"}, "DEF")
	l.sessions["OUCH1"] = l.streamOrders(client.Credentials{Username: "OUCH1", Password: "change-me1"}, "DEF")
	for _, o := range l.sessions {
		l.t.Cleanup(o.end)
	}
}

// resume lets all clients send until pause is called.
func (l *powerLoad) resume() {
	l.pausing.Store(false)
	for first := range 2 {
		urls := slices.Concat(l.urls[first:], l.urls[:first])
		buyer, seller := rest.New(l.keys[powerBuyer], urls...), rest.New(l.keys[powerSeller], urls...)
		l.repeat(func(ctx context.Context) error {
			err := l.order(ctx, seller, "sell")
			if err != nil {
				return err
			}
			return l.order(ctx, buyer, "buy")
		})
	}
	l.repeat(l.deposit)
	for _, o := range l.sessions {
		l.repeat(func(context.Context) error {
			if o.up() {
				for range sessionBurst {
					o.next() // It sends nothing while too many orders are unanswered.
				}
			}
			return nil
		})
	}
}

// tolerateRejects lets the exchange reject FIX and OUCH orders, as it does while its disks are
// full. The records must then lack exactly those orders.
func (l *powerLoad) tolerateRejects() {
	for _, o := range l.sessions {
		o.locked(func() { o.rejected = map[string]bool{} })
	}
}

// sendAhead lets the FIX and OUCH clients have so many more unanswered orders than one.
func (l *powerLoad) sendAhead(orders int) {
	for _, o := range l.sessions {
		o.locked(func() { o.ahead = orders })
	}
}

// requestPause and sessionBurst bound each client's rate, and so the time that the exports take.
const (
	requestPause = 2 * time.Millisecond
	sessionBurst = 50
)

func (l *powerLoad) repeat(request func(context.Context) error) {
	ctx := l.t.Context()
	l.working.Add(1)
	l.clients.Go(func() {
		defer l.working.Add(-1)
		for !l.pausing.Load() && ctx.Err() == nil {
			err := request(ctx)
			if err != nil {
				l.locked(func() { l.faults = append(l.faults, err.Error()) })
				return
			}
			time.Sleep(requestPause)
		}
	})
}

func (l *powerLoad) locked(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f()
}

func (l *powerLoad) order(ctx context.Context, c *rest.Client, side string) error {
	id := fmt.Sprint(side, "-", l.requests.Add(1))
	terms := rest.NewOrder{ProductID: "ABC-USD", Side: side, Price: "10", Size: "1", ClientOID: id}
	order, err := c.Create(ctx, terms)
	for err != nil && strings.Contains(err.Error(), book.DisksFull.String()) {
		time.Sleep(5 * requestPause)
		order, err = c.Create(ctx, terms)
	}
	if err != nil {
		return fmt.Errorf("order %s: %w", id, err)
	}
	l.locked(func() { l.orders[id] = order.ID })
	if order.DoneReason != "filled" {
		return nil
	}
	var fills []rest.Fill
	_, err = c.Do(ctx, "GET", "/fills?order_id="+url.QueryEscape(order.ID), nil, &fills)
	if err != nil || len(fills) != 1 {
		return fmt.Errorf("the filled order %s has the fills %+v, %v", id, fills, err)
	}
	l.locked(func() { l.trades[id] = fmt.Sprint(fills[0].TradeID) })
	return nil
}

// deposit sends one deposit to one replica after another, until it is answered.
func (l *powerLoad) deposit(ctx context.Context) error {
	id := fmt.Sprint("wire-", l.requests.Add(1))
	body := fmt.Sprintf(`{"participant":%q,"currency":"USD","amount":"1","transfer_id":%q}`, powerSaver, id)
	office := http.Client{Timeout: 10 * time.Second}
	for try := 0; ctx.Err() == nil; try++ {
		at := try % len(l.urls)
		request, err := http.NewRequest(http.MethodPost, l.urls[at]+"/v1/deposit", strings.NewReader(body))
		if err != nil {
			return err
		}
		request.Header.Set("Content-Type", "application/json")
		request.Header.Set(config.TokenHeader, l.tokens[at])
		answer, err := office.Do(request)
		if err == nil {
			text, _ := io.ReadAll(answer.Body)
			answer.Body.Close()
			if answer.StatusCode == http.StatusOK {
				l.locked(func() { l.deposits = append(l.deposits, id) })
				return nil
			}
			if answer.StatusCode < 500 {
				return fmt.Errorf("deposit %s: status %d: %s", id, answer.StatusCode, text)
			}
		}
		time.Sleep(5 * requestPause)
	}
	return ctx.Err()
}

// counts returns how many answers each kind of client has got. It ends the test if a client has
// got a wrong answer.
func (l *powerLoad) counts() map[string]int {
	l.t.Helper()
	var counts map[string]int
	var faults []string
	l.locked(func() {
		counts = map[string]int{"REST orders": len(l.orders), "trades": len(l.trades), "deposits": len(l.deposits)}
		faults = slices.Clone(l.faults)
	})
	for name, o := range l.sessions {
		o.locked(func() {
			counts[name] = o.accepted
			faults = append(faults, o.faults...)
		})
	}
	if len(faults) > 0 {
		l.t.Fatalf("clients have got wrong answers: %q", faults[:min(len(faults), 5)])
	}
	return counts
}

// goesOn waits until each kind of client has got more answers.
func (l *powerLoad) goesOn() {
	l.t.Helper()
	for kind, before := range l.counts() {
		l.until("more answers for "+kind, func() bool { return l.counts()[kind] >= before+20 })
	}
}

// pause waits until every request is answered, and leaves the clients idle.
func (l *powerLoad) pause() {
	l.t.Helper()
	l.pausing.Store(true)
	l.until("REST orders and deposits are answered", func() bool { return l.working.Load() == 0 })
	for name, o := range l.sessions {
		l.until("the orders of "+name+" are answered", func() (answered bool) {
			o.locked(func() { answered = o.accepted >= o.sent })
			return answered
		})
	}
	l.counts()
}

// finish checks that the market goes on, and then that these replicas have all that was
// acknowledged exactly once, and nothing else.
func (l *powerLoad) finish(ids ...int) {
	l.t.Helper()
	l.goesOn()
	l.pause()
	l.checkStates(ids)
	for _, id := range ids {
		l.checkOrders(id)
		l.checkTrades(id)
		l.checkDeposits(id)
	}
	l.t.Logf("the replicas %v were checked against these answers: %v", ids, l.counts())
}

// checkStates waits until the replicas have the leader's entries in their records. It then
// compares their states with each other, and the balances with the clients' answers.
func (l *powerLoad) checkStates(ids []int) {
	l.t.Helper()
	leader := l.serving(ids...)
	last := l.status(leader).AppliedIndex
	var v cluster.Survey
	l.until("the replicas have stored all entries", func() bool {
		v = l.survey()
		return !slices.ContainsFunc(ids, func(id int) bool {
			s := v.Status(id)
			return s == nil || s.StoredIndex < last || s.Records.Gaps > 0
		})
	})
	if !v.Agree {
		l.t.Errorf("the replicas' states differ: %v", v.Hashes)
	}
	balances := strings.Join(strings.Fields(succeeds(l.t, "", "admin", "balances", "-c", l.file[leader])), " ")
	shares := len(l.orders) / 2
	for _, want := range []string{fmt.Sprint(powerSaver, " USD ", len(l.deposits), " "),
		fmt.Sprint(powerBuyer, " ABC ", shares, " "), fmt.Sprint(powerSeller, " USD ", 10*shares, " ")} {
		if !strings.Contains(balances, want) {
			l.t.Errorf("the balances lack %q: %s", want, balances)
		}
	}
}

// export returns the rows of all days at a replica. The export must be complete.
func (l *powerLoad) export(id int, table string) (rows []map[string]string) {
	l.t.Helper()
	text := succeeds(l.t, "", table, "--day", "all", "--format", "csv", "--full-speed", "-c", l.file[id])
	lines, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	noError(l.t, err)
	for _, line := range lines[1:] {
		row := map[string]string{}
		for i, column := range lines[0] {
			row[column] = line[i]
		}
		rows = append(rows, row)
	}
	return rows
}

func (l *powerLoad) checkOrders(id int) {
	l.t.Helper()
	var acknowledged, recorded []string
	for name, order := range l.orders {
		acknowledged = append(acknowledged, fmt.Sprint(name, " as order ", exportedOrderID(order)))
	}
	for name, o := range l.sessions {
		for n := range o.count() {
			if id := fmt.Sprint("o", n+1); !o.rejected[id] {
				acknowledged = append(acknowledged, name+" "+id)
			}
		}
	}
	for _, row := range l.export(id, "orders") {
		switch {
		case row["event"] != "accepted":
		case row["symbol"] == "ABC":
			recorded = append(recorded, row["client_order_id"]+" as order "+row["order_id"])
		case row["ouch_cl_ord_id"] != "":
			recorded = append(recorded, row["session"]+" "+row["ouch_cl_ord_id"])
		default:
			recorded = append(recorded, row["session"]+" "+row["client_order_id"])
		}
	}
	l.compare(id, "orders", acknowledged, recorded)
}

// checkTrades compares the incoming order of each trade, whose client has read the fill.
func (l *powerLoad) checkTrades(id int) {
	l.t.Helper()
	var acknowledged, recorded []string
	for name, trade := range l.trades {
		acknowledged = append(acknowledged, name+" in trade "+trade)
	}
	for _, row := range l.export(id, "trades") {
		name := row[row["aggressor"]+"_client_order_id"]
		recorded = append(recorded, name+" in trade "+row["trade_id"])
		// The answer to a repeated order may also show a fill in which that order was resting.
		for _, side := range []string{"buy", "sell"} {
			resting := row[side+"_client_order_id"]
			if resting != name && l.trades[resting] != "" {
				recorded = append(recorded, resting+" in trade "+row["trade_id"])
			}
		}
	}
	l.compare(id, "trades", acknowledged, recorded)
}

func (l *powerLoad) checkDeposits(id int) {
	l.t.Helper()
	var recorded []string
	for _, row := range l.export(id, "ledger") {
		if row["kind"] == "deposit" && row["participant"] == powerSaver {
			recorded = append(recorded, row["reference"])
		}
	}
	l.compare(id, "deposits", l.deposits, recorded)
}

// compare reports each item that is not recorded as often as it was acknowledged.
func (l *powerLoad) compare(id int, what string, acknowledged, recorded []string) {
	l.t.Helper()
	surplus := map[string]int{}
	for _, item := range acknowledged {
		surplus[item]--
	}
	for _, item := range recorded {
		surplus[item]++
	}
	maps.DeleteFunc(surplus, func(_ string, n int) bool { return n == 0 })
	if len(surplus) > 0 {
		l.t.Errorf("replica %d has lost (-1) or added (1) these %s: %.1000s", id, what, fmt.Sprint(surplus))
	}
}

// exportedOrderID returns the number in an order id of REST, which has the form of a UUID.
func exportedOrderID(id string) uint64 {
	digits := strings.ReplaceAll(id, "-", "")
	number, _ := strconv.ParseUint(digits[:8]+digits[20:], 10, 64)
	return number
}
