package drill

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"time"

	"exchange/internal/admin"
	"exchange/internal/cluster"
	"exchange/internal/wait"
)

// One run of the drill of reference data, while the other clients trade:
//
//  1. The operator adds an instrument, a participant, a FIX session and an OUCH account. No file
//     has them. Both newcomers log on, and each rests an order.
//  2. The operator asks for a change that ends these orders, and the leader is killed at about the
//     same time. The operator repeats the command until the next leader has done it.
//  3. The instrument gets a finer tick and a larger lot, and the session another participant. The
//     newcomer logs on at the next leader, and trades under the new terms.
//  4. All is removed. The newcomer gets its cancel, and then a Logout.
//
// Steps 1, 3 and 4 must not disconnect any other client.

var referenceScenarios = []Scenario{{
	Name:     "reference-data",
	Short:    "instruments, participants and accounts are added, changed and removed, and the leader is killed in the middle",
	variants: len(endingChanges), strike: (*scene).killDuringChange, mend: (*scene).finishChanges,
	within: func(r *Report) *Distribution { return &r.KillToFirstDecision },
}}

// endingChanges are the changes of step 2, one for each run. check is called when it is done.
var endingChanges = []struct{ ask, check func(*referenceRun) error }{
	{
		func(r *referenceRun) error { return r.admin("instrument/remove", "symbol", r.instrument) },
		func(r *referenceRun) error { return inOrder(r.await(r.fix, cancelled), r.await(r.ouch, cancelled)) },
	},
	{
		func(r *referenceRun) error { return r.admin("participant/remove", "name", r.firm) },
		func(r *referenceRun) error { return inOrder(r.await(r.fix, shutOut), r.await(r.ouch, shutOut)) },
	},
	{
		func(r *referenceRun) error {
			return inOrder(r.step("account/remove", "name", r.account), r.moveSession)
		},
		func(r *referenceRun) error { return r.await(r.ouch, shutOut)() },
	},
}

const (
	newcomerPassword = "DRILL12345"
	// killWithin is how long after the request for a change the leader is killed at most.
	killWithin = 10 * time.Millisecond
)

// referenceRun is one run. Its names are new, also if the run is repeated.
type referenceRun struct {
	operator
	number                                    int
	instrument, symbol                        string
	firm, otherFirm, sender, session, account string
	fix, ouch                                 *newcomer
	ended                                     chan error // the result of step 2
}

func (s *scene) newReferenceRun(ctx context.Context) *referenceRun {
	r := &referenceRun{operator: operator{s, ctx}, number: 1, ended: make(chan error, 1)}
	if s.reference != nil {
		r.number = s.reference.number + 1
	}
	n := strconv.Itoa(r.number)
	r.instrument, r.symbol, r.firm, r.otherFirm = "DRILL"+n+"-USD", "D"+n, "DRILL"+n, "DRILL"+n+"B"
	r.sender, r.session, r.account = "NEW"+n, "NEW"+n+">"+cluster.Target, "N"+n
	return r
}

// killDuringChange does step 1, and begins step 2.
func (s *scene) killDuringChange(ctx context.Context, leader int) (int64, error) {
	r := s.newReferenceRun(ctx)
	s.reference = r
	err := r.undisturbed(
		r.step("instrument/add", "symbol", r.instrument, "feed_symbol", r.symbol, "tick", "0.01", "lot", "1", "price_decimals", "4"),
		r.step("participant/add", "name", r.firm), r.step("participant/add", "name", r.otherFirm),
		r.step("session/add", "name", r.session, "participant", r.firm, "password", newcomerPassword),
		r.step("account/add", "name", r.account, "participant", r.firm, "password", newcomerPassword),
		func() error {
			r.fix, r.ouch = r.newFIXNewcomer(), r.newOUCHNewcomer()
			return inOrder(r.order(r.fix, 7, 10_0100, accepted), r.order(r.ouch, 7, 10_0100, accepted))
		},
	)
	if err != nil {
		return 0, err
	}
	s.work.Go(func() { r.ended <- endingChanges[(r.number-1)%len(endingChanges)].ask(r) })
	time.Sleep(s.upTo(killWithin))
	return s.cluster.Kill(leader, true)
}

// finishChanges brings the killed replica back, and does the other steps.
func (s *scene) finishChanges(killed int) error {
	r := s.reference
	err := inOrder(r.start(killed), func() error { return <-r.ended }, func() error {
		return endingChanges[(r.number-1)%len(endingChanges)].check(r)
	})
	r.fix.logOut()
	r.ouch.logOut()
	if err != nil {
		return err
	}
	return r.undisturbed(
		r.awaitEmptyBook, r.refineTick, r.moveSession,
		func() error {
			r.fix = r.newFIXNewcomer() // a move resets the sequence numbers
			defer r.fix.logOut()
			return inOrder(
				r.order(r.fix, 7, 10_0050, rejected), r.order(r.fix, 20, 10_0050, accepted),
				r.step("participant/remove", "name", r.otherFirm), r.await(r.fix, cancelled), r.await(r.fix, shutOut),
			)
		},
		r.step("participant/remove", "name", r.firm), r.step("instrument/remove", "symbol", r.instrument),
	)
}

// refineTick changes the instrument, or adds it again with the new terms.
func (r *referenceRun) refineTick() error {
	terms := []string{"symbol", r.instrument, "tick", "0.005", "lot", "10"}
	if listed, err := r.listed(); err != nil || listed != nil {
		return errors.Join(err, r.admin("instrument/change", terms...))
	}
	return r.admin("instrument/add", append(terms, "price_decimals", "4")...)
}

// moveSession gives the session to the other participant, or adds it again there.
func (r *referenceRun) moveSession() error {
	sessions, err := r.list("session")
	if !slices.ContainsFunc(sessions, func(s map[string]any) bool { return s["name"] == r.session }) {
		return errors.Join(err, r.admin("session/add", "name", r.session, "participant", r.otherFirm, "password", newcomerPassword))
	}
	return r.admin("session/change", "name", r.session, "participant", r.otherFirm)
}

// awaitEmptyBook waits until the change of step 2 has ended both orders.
func (r *referenceRun) awaitEmptyBook() error {
	return r.wait(r.ctx, func() bool {
		listed, err := r.listed()
		return err == nil && (listed == nil || listed["orders"] == 0.0)
	}, "orders stay in "+r.instrument+" after the change that had to end them")
}

// listed is the instrument's row in the list; nil: it is not listed.
func (r *referenceRun) listed() (map[string]any, error) {
	all, err := r.list("instrument")
	if i := slices.IndexFunc(all, func(in map[string]any) bool { return in["symbol"] == r.instrument }); i >= 0 {
		return all[i], nil
	}
	return nil, err
}

// undisturbed does steps, and checks that they disconnect none of the other clients. That is not
// known if the lead has changed meanwhile.
func (r *referenceRun) undisturbed(steps ...func() error) error {
	closed := func() (n int) {
		for _, l := range r.loads {
			n += l.closedConnections()
		}
		return n
	}
	leader, err := awaitLeader(r.ctx, r.cluster, anyLeader)
	if err != nil {
		return err
	}
	before := closed()
	if err := inOrder(steps...); err != nil {
		return err
	}
	now, err := awaitLeader(r.ctx, r.cluster, anyLeader)
	if n := closed() - before; err == nil && n > 0 && now.Epoch == leader.Epoch {
		return fmt.Errorf("changes of reference data have closed %d connections of other clients", n)
	}
	return err
}

// step is a step that runs an admin command.
func (r *referenceRun) step(command string, settings ...string) func() error {
	return func() error { return r.admin(command, settings...) }
}

// admin runs a command with keys and their values. A command that was done already succeeds.
func (r *referenceRun) admin(command string, settings ...string) error {
	request := url.Values{"operator": {"drill"}, "yes": {"true"}}
	for pair := range slices.Chunk(settings, 2) {
		request.Set(pair[0], pair[1])
	}
	_, err := r.perform(command, request)
	return err
}

// perform asks the leader until it succeeds, or the patience is over.
func (o operator) perform(command string, request url.Values) (answer admin.Answer, err error) {
	for {
		if answer, err = o.cluster.Client().Perform(o.cluster.HTTP(), admin.At("/v1/"+command), request); err == nil {
			return answer, nil
		}
		if wait.Sleep(o.ctx, 50*time.Millisecond) != nil {
			return nil, fmt.Errorf("admin %s: %w", command, err)
		}
	}
}

// list gives the rows of a list, as its JSON has them.
func (r *referenceRun) list(kind string) ([]map[string]any, error) {
	answer, err := r.perform(kind+"/list", url.Values{})
	if err != nil {
		return nil, err
	}
	var rows map[string]json.RawMessage
	var list []map[string]any
	b, err := json.Marshal(answer)
	err = errors.Join(err, json.Unmarshal(b, &rows))
	err = errors.Join(err, json.Unmarshal(rows[kind+"s"], &list))
	return list, err
}
