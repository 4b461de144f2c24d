package server

import (
	"bytes"
	"net/netip"
	"slices"
	"testing"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/logon"
)

func operatorWith(name, password string) config.Operator {
	return config.Operator{Name: name, PasswordHash: logon.HashPassword(password, logon.PassingHashCost)}
}

// The operators' accounts come from the replicated state. That holds even for a snapshot that the
// replica has loaded but does not use yet. The configuration file adds only operators that the
// state has never had.
func TestOperatorsFollowTheState(t *testing.T) {
	cfg := transferConfig()
	cfg.Operators = []config.Operator{operatorWith("ann", "file"), operatorWith("bob", "file")}
	r := bareReplica(cfg)
	r.loop = newTestLoop()
	admits := func(r *Replica, want ...string) {
		t.Helper()
		var got []string
		for _, name := range []string{"ann", "bob", "eve", "new"} {
			for _, password := range []string{"file", "state"} {
				if _, err := r.operators.Login(name, password, netip.Addr{}); err == nil {
					got = append(got, name+":"+password)
				}
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%q log in, want %q", got, want)
		}
	}
	var payloads [][]byte
	decide := func(records ...book.Record) {
		var payload []byte
		for _, record := range records {
			commands, _ := r.market.AppendRecord(nil, record, 0)
			for i := range commands {
				payload = commands[i].AppendTo(payload)
			}
		}
		r.Apply(payload)
		payloads = append(payloads, payload)
	}
	put := func(name string) book.Record {
		return book.OperatorChange{OperatorSpec: book.OperatorSpec{Name: name, Settings: operatorWith(name, "state").Text()}}
	}
	admits(r, "ann:file", "bob:file")
	r.Apply((&book.Command{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour()}).AppendTo(nil))
	decide(put("ann"), put("eve"))
	admits(r, "ann:state", "bob:file", "eve:state")
	var state bytes.Buffer
	if copied, err := r.State(""); err != nil || copied.Copy() != nil {
		t.Fatal(err)
	} else if _, err := copied.WriteTo(&state); err != nil {
		t.Fatal(err)
	}
	decide(book.Note{Name: "operator ann", Text: "0"}, book.OperatorChange{Op: book.OpRemove, OperatorSpec: book.OperatorSpec{Name: "ann"}})
	admits(r, "bob:file", "eve:state")

	restarted := bareReplica(cfg)
	staged := restarted.Stage()
	if err := staged.Restore(&state); err != nil {
		t.Fatal(err)
	}
	admits(restarted, "ann:state", "bob:file", "eve:state")
	if err := staged.Apply(payloads[1]); err != nil {
		t.Fatal(err)
	}
	admits(restarted, "bob:file", "eve:state")

	r.Apply((&book.Command{Kind: book.SystemEvent, Code: book.StartOfSystemHours}).AppendTo(nil))
	r.operators.follow(r.market)
	admits(r, "eve:state")
}
