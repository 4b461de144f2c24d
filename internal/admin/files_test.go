package admin

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/reference"
)

func largeFile(instruments, sessions int) url.Values {
	var b strings.Builder
	b.WriteString("participants = ['F']\n")
	for i := range instruments {
		fmt.Fprintf(&b, "[[instruments]]\nsymbol = 'S%d'\ntick = '0.01'\nlot = 1\n", i)
	}
	for i := range sessions {
		fmt.Fprintf(&b, "[[fix_sessions]]\nsender = 'C%d'\ntarget = 'EX'\nparticipant = 'F'\n", i)
	}
	return url.Values{FileKey: {b.String()}, "operator": {"ann"}}
}

func TestALargeVenueInOneCommand(t *testing.T) {
	r := emptyMarket(book.KnownBehaviour())
	_, err := Apply.Serve(r, largeFile(1, r.cfg.BookLimits().Sessions+1))
	if err == nil || !strings.Contains(err.Error(), "the limit is 4095") || r.NumInstruments() != 0 {
		t.Fatalf("beyond the limit: %d instruments, error %v", r.NumInstruments(), err)
	}
	answer, err := Apply.Serve(r, largeFile(10_000, 2000))
	if err != nil || answer.(*Changes).Done != 12_001 || r.NumInstruments() != 10_000 || r.NumSessions() != 2000 {
		t.Fatalf("%d instruments, %d sessions, error %v", r.NumInstruments(), r.NumSessions(), err)
	}
}

func TestAFileCompletesTheSessionsOfOldData(t *testing.T) {
	r := emptyMarket(9)
	r.apply(book.Command{Kind: book.AddParticipant, ClientID: book.MakeClientID("FIRM1")}, book.Command{Kind: book.AddParticipant, ClientID: book.MakeClientID("FIRM2")},
		book.Command{Kind: book.AddSession, ClientID: book.MakeClientID("CLIENT2>EXCHANGE"), OrigID: book.MakeClientID("FIRM2"), Protocol: book.FIX},
		book.Command{Kind: book.AddSession, ClientID: book.MakeClientID("GONE>EXCHANGE"), OrigID: book.MakeClientID("FIRM2"), Protocol: book.FIX})
	r.apply(book.Command{Kind: book.RaiseBehaviour, Code: book.NewestVersion})
	file := reference.OfConfig(new(config.Default()))
	if _, err := Follow(r, reference.File{Replica: 1, Data: file}); err != nil {
		t.Fatal(err)
	}
	if kept, gone := r.SessionEntry(1), r.SessionEntry(2); kept.Retired || kept.Flags&book.CancelOnDisconnect == 0 || gone.Settings != "" {
		t.Errorf("the file's session is %+v, the other one %+v", kept, gone)
	}
	exported, _ := export.Serve(r, nil)
	answer, err := Apply.Serve(r, url.Values{FileKey: {exported.(*Export).File}})
	if err != nil || len(answer.(*Changes).Changes) != 0 {
		t.Errorf("an export beside a session that is shut out: %+v, error %v", answer, err)
	}
}

func TestAnOldFileIsKnownAfterManyChanges(t *testing.T) {
	r := emptyMarket(book.KnownBehaviour())
	file := func(password, rate int) url.Values {
		return url.Values{FileKey: {fmt.Sprintf("participants = ['F']\n"+
			"ouch_accounts = [{username='O', password='word%d', participant='F', max_rate=%d}]", password, rate)}}
	}
	for n := range 80 {
		if _, err := Apply.Serve(r, file(n, min(1+n, 3))); err != nil {
			t.Fatalf("change %d: %v", n, err)
		}
	}
	for _, old := range []struct {
		password, rate int
		want           string
	}{{0, 3, "revoked"}, {40, 3, "revoked"}, {79, 2, "undoes"}} {
		if _, err := Apply.Serve(r, file(old.password, old.rate)); err == nil || !strings.Contains(err.Error(), old.want) {
			t.Errorf("%+v: error %v", old, err)
		}
	}
}
