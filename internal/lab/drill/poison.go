package drill

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"exchange/book"
	"exchange/fix"
	"exchange/internal/client"
	"exchange/internal/cluster"
	"exchange/internal/wait"
	"exchange/ouch"
)

// One run of the drill of a poisoned order, while the other clients trade:
//
//  1. A client sends an order at which the replicas die. Over FIX they panic. In the next run the
//     order comes over OUCH, and they get SIGKILL, as when the memory runs out.
//  2. The drill starts each replica that ends, as systemd would, until they stay up.
//  3. exchange status and exchange recover must name the entry and the order's owner.
//  4. exchange recover --set-aside lets the cluster continue, with the market halted.
//  5. The owner gets one reject. The action is on record, and the export of orders has the reject.
//  6. The operator resumes the market. The drill's usual checks find what others have lost.

var poisonScenarios = []Scenario{{
	Name:  "poison-order",
	Short: "one order makes every replica panic, at each start again; an operator sets it aside",
	whole: true, rest: true, variants: 2, poison: poisonText,
	strike: (*scene).sendPoison,
	within: func(r *Report) *Distribution { return &r.StartToFirstDecision },
}}

const (
	// poisonText is in the client order id of the orders that the replicas panic at.
	poisonText     = "POISON"
	poisonOperator = "drill"
	// poisonLook is how often the drill looks for replicas that have ended.
	poisonLook = 50 * time.Millisecond
	// mostDeaths bounds a replica's deaths in one run. A replica that dies while it catches up with
	// another one has not counted that death.
	mostDeaths = 3
)

// poisonRun is one run.
type poisonRun struct {
	operator
	id, participant string // of the order
	deaths          map[int]int
	entry           uint64
	// rejects counts the owner's rejects of the order, others all other reports of it.
	rejects, others atomic.Int32
}

// sendPoison does a run. Its time begins with the operator's command.
func (s *scene) sendPoison(ctx context.Context, _ int) (at int64, err error) {
	number := s.report.Runs
	r := &poisonRun{operator: operator{s, ctx}, id: poisonText + strconv.Itoa(number), deaths: map[int]int{}}
	connect := r.fixOwner
	if number%2 == 0 {
		connect = r.ouchOwner
	}
	owner, send := connect()
	session, end := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { owner.Run(session) })
	defer func() {
		end()
		running.Wait()
	}()
	if err := r.wait(ctx, owner.Up, "the owner of the order cannot log on"); err != nil {
		return 0, err
	}
	owner.Locked(func(now int64) { err = send(now) })
	if err != nil {
		return 0, err
	}
	if err := inOrder(r.restartUntilHeld, r.checkNamed); err != nil {
		return 0, err
	}
	r.sendOrders(false) // the checks cannot follow the feed over a flood of rejects
	at = cluster.Monotonic()
	return at, inOrder(r.setAside, r.checkHalted, r.awaitReject, r.checkRecords, r.resume, r.trade, r.checkAnswers)
}

// ownerSession is the session of the order's owner.
type ownerSession interface {
	Run(ctx context.Context)
	Up() bool
	Locked(f func(now int64))
}

func (r *poisonRun) count(rejected bool) {
	if rejected {
		r.rejects.Add(1)
	} else {
		r.others.Add(1)
	}
}

func (r *poisonRun) fixOwner() (_ ownerSession, send func(now int64) error) {
	file := r.cluster.Describe()
	r.participant = "OUTSIDE1"
	c := client.New(client.Options{
		Credentials: client.Credentials(file.FIXSessions[cluster.SampleTraders]), AdoptNumbers: true,
		Addresses: file.Addresses(cluster.Replica.FIXAddress),
		OnReceived: func(_ *fix.Initiator, m *fix.Received, _ int64) {
			if m.Is("8") && !m.Duplicate && m.ClOrdID == client.ClientID(r.id) {
				r.count(m.ExecType == '8' && string(m.Text) == book.SetAsideByOperator.String())
			}
		},
	})
	return c, func(now int64) error {
		c.Initiator.NewOrderSingle(now, &fix.Order{ClOrdID: []byte(r.id), Symbol: []byte(cluster.ActiveSymbols[0]),
			Qty: 100, Price: 2 * loadMid}) // it trades with the other clients
		return nil
	}
}

func (r *poisonRun) ouchOwner() (_ ownerSession, send func(now int64) error) {
	file := r.cluster.Describe()
	account := file.OUCH[cluster.OUCHTraders]
	r.id, r.participant = r.id+"KILL", "OFOUCH1"
	c := client.NewOUCH(client.Options{
		Credentials: client.Credentials{Username: account.Username, Password: account.Password}, Number: 1,
		Addresses: file.Addresses(cluster.Replica.OUCHAddress),
		OnReport: func(_ *ouch.Initiator, _ uint64, m *ouch.Report, _ int64) {
			if m.ClOrdID == ouch.MakeClOrdID(r.id) {
				r.count(m.Type == ouch.Rejected)
			}
		},
	})
	return c, func(now int64) error {
		q := client.OUCHOrder(ouch.EnterOrder, r.id, 100, 2*loadMid)
		q.Symbol, q.Side = ouch.MakeSymbol(cluster.ActiveSymbols[0]), ouch.SideBuy
		_, err := c.Initiator.Send(now, &q)
		return err
	}
}

// exchange runs a command of the program for the cluster, and returns all that it prints.
func (r *poisonRun) exchange(args ...string) (string, error) {
	said, err := r.own.Command(r.ctx, append(args, "-c", r.own.Config(1))...).CombinedOutput()
	return strings.Join(strings.Fields(string(said)), " "), err
}

// restartEnded starts the replicas that have ended.
func (r *poisonRun) restartEnded() error {
	for id := range r.own.HTTP() {
		if r.own.Ended(id, time.Millisecond) != nil {
			continue
		}
		r.deaths[id]++
		if r.deaths[id] > mostDeaths {
			return fmt.Errorf("replica %d has died %d times: %s", id, r.deaths[id], r.own.LastWords(id))
		}
		if err := r.own.Restart(id); err != nil {
			return err
		}
	}
	return nil
}

// restartUntilHeld starts replicas until each one that has died waits before the entry. The last
// replica may live on: without a majority it never learns that the entry is decided.
func (r *poisonRun) restartUntilHeld() error {
	for {
		if err := r.restartEnded(); err != nil {
			return err
		}
		held := 0
		for _, replica := range r.own.Client().Look(r.own.HTTP(), false).Replicas {
			if r.deaths[replica.ID] > 0 && replica.Waits != "" && r.entryIn(replica.Waits) {
				held++
			}
		}
		if held == len(r.deaths) && held > r.o.Cluster.Replicas/2 {
			return nil
		}
		if wait.Sleep(r.ctx, poisonLook) != nil {
			return fmt.Errorf("%d replicas have died, and %d wait before the order: %w", len(r.deaths), held, r.ctx.Err())
		}
	}
}

// entryIn notes the entry that a replica says it has died at, and tells whether it says so.
func (r *poisonRun) entryIn(waits string) bool {
	_, err := fmt.Sscanf(waits, "this replica has died twice at entry %d,", &r.entry)
	return err == nil
}

// checkNamed checks that the operator's commands name the entry and the owner.
func (r *poisonRun) checkNamed() error {
	for _, command := range []string{"status", "recover"} {
		said, _ := r.exchange(command) // status fails without a leader
		if !strings.Contains(said, fmt.Sprintf("entry %d,", r.entry)) || !strings.Contains(said, "participant "+r.participant) {
			return fmt.Errorf("exchange %s does not name entry %d and participant %s: %s", command, r.entry, r.participant, said)
		}
	}
	if said, err := r.exchange("recover", "--set-aside", fmt.Sprint(r.entry-1)); err == nil {
		return fmt.Errorf("the entry before the order has been answered, and is set aside: %s", said)
	}
	return nil
}

// setAside gives the operator's command. A replica that lived on may still get to the entry and
// die. The command is refused while that replica is away, and is then given again.
func (r *poisonRun) setAside() error {
	for {
		said, err := r.exchange("recover", "--set-aside", fmt.Sprint(r.entry), "--operator", poisonOperator)
		if err == nil {
			return r.restartUntilWhole()
		}
		if err := r.restartEnded(); err != nil {
			return err
		}
		if !strings.Contains(said, "nothing was set aside") {
			return r.restartUntilWhole()
		}
		if wait.Sleep(r.ctx, poisonLook) != nil {
			return fmt.Errorf("exchange recover --set-aside: %s", said)
		}
	}
}

func (r *poisonRun) restartUntilWhole() (err error) {
	if !wait.Until(r.ctx, func() bool {
		err = r.restartEnded()
		return err != nil || r.own.Client().Look(r.own.HTTP(), false).Leader != 0
	}) {
		return r.whole() // which says what the replicas wait for
	}
	return errors.Join(err, r.whole())
}

func (r *poisonRun) checkHalted() error {
	leader, err := awaitLeader(r.ctx, r.cluster, anyLeader)
	if err == nil && !leader.Halted {
		return errors.New("the market is not halted after the order was set aside")
	}
	return err
}

func (r *poisonRun) awaitReject() error {
	return r.wait(r.ctx, func() bool { return r.rejects.Load()+r.others.Load() > 0 }, "the owner of the order gets no answer")
}

// checkRecords looks for the decision among the operators' actions, and replays the journal.
func (r *poisonRun) checkRecords() error {
	answer, err := r.perform("actions", url.Values{})
	if err != nil {
		return err
	}
	if actions, _ := json.Marshal(answer); !strings.Contains(string(actions), fmt.Sprintf("entry %d,", r.entry)) {
		return fmt.Errorf("the audit log lacks entry %d: %s", r.entry, actions)
	}
	said, err := r.exchange("orders", "--participant", r.participant, "--full-speed")
	if want := (r.report.Runs + 1) / 2; err != nil || strings.Count(said, book.SetAsideByOperator.String()) != want {
		return fmt.Errorf("exchange orders does not show %d orders that were set aside: %s (%v)", want, said, err)
	}
	return nil
}

func (r *poisonRun) resume() error {
	_, err := r.perform("resume", url.Values{"operator": {poisonOperator}})
	r.sendOrders(true)
	return err
}

func (r *poisonRun) sendOrders(on bool) {
	for _, l := range r.loads {
		l.send(on)
	}
}

func (r *poisonRun) checkAnswers() error {
	if rejects, others := r.rejects.Load(), r.others.Load(); rejects != 1 || others != 0 {
		return fmt.Errorf("the owner of the order has got %d rejects and %d other reports of it, not one reject", rejects, others)
	}
	return nil
}
