package server

import (
	"bytes"
	"errors"
	"net/url"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/gateway"
	"exchange/internal/logon"
	"exchange/internal/server/leader"
	"exchange/ouch/soupbin"
)

// change makes the leader propose the given changes of reference data.
func (c *virtualCluster) change(records ...book.Record) {
	c.t.Helper()
	for _, record := range records {
		parts, err := c.market().AppendRecord(nil, record, 0)
		if err != nil || !c.all[c.leader()].ProposeRecord(parts) {
			c.t.Fatalf("%+v is not proposed: %v", record, err)
		}
	}
	c.run(5 * time.Millisecond)
}

// Replica 2 lags behind, and checks a logon against settings that the leader has already replaced.
// The logon must fail, and so must the orders of the connections that the replica still has.
func TestAnOldPasswordOpensNothingAtALaggingReplica(t *testing.T) {
	c := newVirtualCluster(t, [3]string{"all", "all", "all"})
	session := func(name string) book.SessionChange {
		number, _ := c.market().SessionByName(name)
		return book.SessionChange{SessionSpec: c.market().SessionEntry(number).SessionSpec}
	}
	owner, account := c.logOn(2, "A", 1), c.logIn(2, 1)
	fix, ouch := session("A>EX"), session("O1")
	oldSettings := []book.Record{fix, ouch}
	fix.Settings = config.FIXSession{Sender: "A", Target: "EX", Username: "another"}.Text()
	ouch.Settings = config.OUCHAccount{Username: "O1", PasswordHash: logon.HashPassword("NEW", logon.PassingHashCost)}.Text()

	c.all[2].Hold(true)
	c.change(fix, ouch)
	owner.order("1")
	account.order(1)
	c.run(5 * time.Millisecond)
	c.all[2].Hold(false)
	owner.await("58="+book.CredentialsChanged.String(), 1)
	c.await("both connections end", func() bool { return owner.closed && account.closed })
	if n := c.market().Resting(); n != 0 {
		t.Errorf("%d orders were entered under the old credentials", n)
	}

	c.change(oldSettings...)
	c.all[2].Hold(true)
	c.change(fix, ouch)
	oldFIX, oldOUCH := c.dialFIX(2, "A", 2), c.dialOUCH(2, 1)
	c.run(5 * time.Millisecond)
	c.all[2].Hold(false)
	c.await("both are refused", func() bool { return oldFIX.closed && oldOUCH.closed })
	if len(oldFIX.got) > 0 || !bytes.HasSuffix(oldOUCH.got, []byte{byte(soupbin.LoginRejected), byte(soupbin.NotAuthorized)}) {
		t.Errorf("the old credentials got %q and %q", oldFIX.got, oldOUCH.got)
	}
	c.dialFIX(2, "B", 1).await("35=A", 1)
}

func TestAnOperatorIsCheckedInTheOrderOfTheLog(t *testing.T) {
	c := newVirtualCluster(t, [3]string{})
	r := c.all[1].r
	ann := book.OperatorSpec{Name: "ann", Settings: "first"}
	c.change(book.OperatorChange{OperatorSpec: ann}, book.Note{Name: "operator ann", Text: "added"})
	as := func(name, settings string) *mandate {
		return &mandate{operated: operated{r}, login: leader.Login{Name: name, Credentials: gateway.OperatorCredentials(settings)}}
	}
	nothing := func(*book.Market) ([]book.Command, error) { return nil, nil }
	refusesAll := func(when string, editing bool) {
		t.Helper()
		queued := r.leader.Queued()
		for route, query := range map[string]string{"block": "participant=FIRM", "halt": "", "switchover": "",
			"new-day": "session=NEXT", "participant/add": "name=NEW", "key/add": "participant=FIRM", "member/remove": "id=3"} {
			request, _ := url.ParseQuery(query + "&operator=ann")
			if editing && strings.Contains(route, "/") {
				continue // this request would block, because the test holds the leader's Editor
			}
			if _, err := as("ann", "first").serve(admin.At("/v1/"+route), request); !errors.Is(err, leader.ErrRevoked) {
				t.Errorf("%s, %s: %v", when, route, err)
			}
		}
		if r.leader.Queued() != queued {
			t.Errorf("%s: %d commands were queued", when, r.leader.Queued()-queued)
		}
	}

	own := as("ann", "first")
	editor, err := simulatedReplica{own.operated}.Edit()
	if err != nil || own.Propose(nothing) != nil {
		t.Fatalf("the operator may not act: %v", err)
	}
	_, _ = editor.Decide([]book.Record{book.OperatorChange{OperatorSpec: ann, Op: book.OpRemove}})
	refusesAll("the removal is queued", true)
	c.run(5 * time.Millisecond)
	editor.Close()
	refusesAll("the removal is applied", false)
	if err := own.Propose(nothing); err != nil {
		t.Errorf("the removal cannot put its result on record: %v", err)
	}
	c.change(book.OperatorChange{OperatorSpec: book.OperatorSpec{Name: "ann", Settings: "second"}})
	refusesAll("the name is back with another password", false)
	if err := errors.Join(as("ann", "second").Propose(nothing), as("of-a-file", "any").Propose(nothing)); err != nil {
		t.Error(err)
	}
}

func TestASessionNumberThatIsUsedAgainBeginsEmpty(t *testing.T) {
	for _, protocol := range []book.Protocol{book.FIX, book.Web} {
		c := newVirtualCluster(t, [3]string{}, func(v *VirtualConfig) { v.Limits.Sessions = 5 })
		old := c.logOn(1, "A", 1)
		old.order("1")
		old.undisturbed(1)
		number, _ := c.market().SessionByName("A>EX")
		c.change(book.SessionChange{SessionSpec: book.SessionSpec{Name: "A>EX"}, Op: book.OpRemove},
			book.ParticipantChange{ParticipantSpec: book.ParticipantSpec{Name: "NEXT"}})
		for day := range 9 {
			c.propose(admin.NewDay("NEXT"+string(rune('A'+day)), false))
			c.run(30 * time.Millisecond)
		}
		if protocol == book.Web {
			c.change(book.APIKeyChange{APIKey: book.APIKey{ID: "key", Participant: "NEXT", Settings: "{}"}})
		} else {
			c.change(book.SessionChange{SessionSpec: book.SessionSpec{Name: "N>EX", Protocol: protocol, Participant: "NEXT", Settings: "{}"}})
		}
		for id, v := range c.all[1:] {
			if entry := v.Market().SessionEntry(number); entry.Participant != "NEXT" || v.LastReport(number) != 0 {
				t.Errorf("replica %d has %d reports for %+v", id+1, v.LastReport(number), entry)
			}
		}
		if protocol == book.Web { // a snapshot from an older program may still have the removed session's reports
			older := c.all[1].r
			older.outbox.Reports.Append(&book.Event{Kind: book.Accepted, Session: number, OutSeq: 1})
			older.outbox.Reports.Publish()
			loaded := restored(t, bareReplica(older.cfg), snapshotOf(t, older))
			if last, _ := loaded.Outbox.Reports.Last(number); last != 1 || loaded.Install() != nil {
				t.Fatalf("the state has %d reports of the earlier owner, or cannot be installed", last)
			}
			if last, _ := loaded.r.outbox.Reports.Last(number); last != 0 {
				t.Error("a stored state keeps the reports of the number's earlier owner")
			}
		}
	}
}
