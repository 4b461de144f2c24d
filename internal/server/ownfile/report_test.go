package ownfile

import (
	"slices"
	"testing"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/reference"
)

// The replica has restarted with a file from which all reference data was deleted.
func TestTheStatusNamesDeletedLoginsExceptInADemo(t *testing.T) {
	first := config.Default()
	first.Limits.Orders, first.Limits.ClientIDs = 1<<10, 1<<11
	m := book.InitialMarket(first.BookLimits())
	apply := func(commands ...book.Command) {
		for i := range commands {
			m.Apply(&commands[i], nil)
		}
	}
	look := func(f func(*book.Market)) error {
		f(m)
		return nil
	}
	apply(book.Command{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour()})
	file := reference.File{Replica: 1, Data: reference.OfConfig(&first)}
	state, err := reference.Read(look, first.Web.Quote, file.Data)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range state.Follow(file) {
		for _, record := range c.Records() {
			commands, _ := m.AppendRecord(nil, record, 0)
			apply(commands...)
		}
	}
	apply(book.Command{Kind: book.SystemEvent, Code: book.StartOfSystemHours})

	for _, isDemo := range []bool{false, true} {
		f := New(Replica{Config: &config.Config{ID: 1, Web: first.Web, TestMarket: isDemo}, Look: look,
			FollowOperators: func() {}, DropFileLogins: func() {}})
		if err := f.compareFile(f.file.Load(), 1); err != nil {
			t.Fatal(err)
		}
		s := f.Status()
		if slices.Contains(s.FirstUnfiled, "account "+first.OUCHAccounts[0].Username) == isDemo || s.Differences > 0 {
			t.Errorf("in a demo: %t; the status is %+v", isDemo, s)
		}
	}
}
