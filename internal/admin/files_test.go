package admin

import (
	"errors"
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

func TestOlderRulesRefuseAndAreCompleted(t *testing.T) {
	r := emptyMarket(9)
	r.apply(book.Command{Kind: book.AddParticipant, ClientID: book.MakeClientID("FIRM1")}, book.Command{Kind: book.AddParticipant, ClientID: book.MakeClientID("FIRM2")},
		book.Command{Kind: book.AddSession, ClientID: book.MakeClientID("CLIENT2>EXCHANGE"), OrigID: book.MakeClientID("FIRM2"), Protocol: book.FIX},
		book.Command{Kind: book.AddSession, ClientID: book.MakeClientID("GONE>EXCHANGE"), OrigID: book.MakeClientID("FIRM2"), Protocol: book.FIX})
	before := r.Index()
	for _, request := range []string{"instrument/add?symbol=A&tick=1", "session/list", "export", "halt"} {
		if err := serve(t, r, request); err == nil || !strings.Contains(err.Error(), "needs cluster version 12") || r.Index() != before {
			t.Errorf("%s: %v; %d commands were applied", request, err, r.Index()-before)
		}
	}
	r.apply(book.Command{Kind: book.RaiseBehaviour, Code: book.ReferenceBehaviour})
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

// Files change the schedule until a command has. Then they must agree with it first, and cannot go
// back to what the command has replaced.
func TestFilesDoNotUndoASchedule(t *testing.T) {
	r := openMarket()
	follow := func(ofFiles, want string) {
		t.Helper()
		for range 2 {
			if record := reference.FollowSchedule(r.Market, config.Day{BeginsAt: ofFiles}.Schedule()); record != nil {
				_, _ = r.Decide([]book.Record{record})
			}
		}
		if s, _, _ := r.Schedule(); s.BeginsAt != want {
			t.Errorf("with %s in the files, days begin at %s, want %s", ofFiles, s.BeginsAt, want)
		}
	}
	follow("20:00", "20:00")
	follow("21:00", "21:00")
	if err := serve(t, r, "schedule/change?begins_at=22:00"); err != nil {
		t.Fatal(err)
	}
	follow("21:00", "22:00")
	follow("20:00", "22:00")
	if !reference.ScheduleIsCommanded(r.Market) {
		t.Error("the files are not known to be older than the command")
	}
	follow("22:00", "22:00")
	if reference.ScheduleIsCommanded(r.Market) {
		t.Error("the files count as older than the command, although they agree with it")
	}
	follow("21:00", "22:00")
	follow("23:00", "23:00")
}

func TestAScheduleFromTheFilesIsOnRecord(t *testing.T) {
	r := openMarket()
	for _, at := range []string{"20:00", "21:00"} {
		next := config.Day{BeginsAt: at}.Schedule()
		r.apply(AppendScheduleNote(nil, r.Market, next)...)
		_, _ = r.Decide([]book.Record{next})
	}
	if all := r.Actions(nil); len(all) != 1 || all[0].Result != "begins_at 20:00 -> 21:00" {
		t.Errorf("the audit log has %+v", all)
	}
}

// The first reload deletes an account by mistake, and the second puts it back. The offer of the
// first reaches the leader last.
func TestAnAbandonedOfferUndoesNoNewerReload(t *testing.T) {
	r, cfg := emptyMarket(book.KnownBehaviour()), config.Default()
	name, whole := cfg.OUCHAccounts[0].Username, reference.OfConfig(&cfg)
	cfg.OUCHAccounts = cfg.OUCHAccounts[1:]
	short := reference.OfConfig(&cfg)
	for _, offer := range []struct {
		before, now  *reference.Data
		reload, last string
		err          error
		stays        bool
	}{
		{nil, whole, "", "", nil, true},
		{whole, whole, "second", "", nil, true},
		{whole, short, "first", "", ErrUndecided, true},
		{whole, short, "third", "second", nil, false},
	} {
		_, err := FollowFile.Serve(r, FileRequest(reference.File{Replica: 1, Before: offer.before, Data: offer.now,
			Reload: offer.reload, LastReload: &offer.last}))
		exported, _ := export.Serve(r, nil)
		if stays := strings.Contains(exported.(*Export).File, name); !errors.Is(err, offer.err) || stays != offer.stays {
			t.Errorf("reload %q: the account stays: %v, error %v", offer.reload, stays, err)
		}
	}
}

func TestAnOldFileIsKnownAfterManyChanges(t *testing.T) {
	r := emptyMarket(book.KnownBehaviour())
	file := func(password, rate int) url.Values {
		return url.Values{FileKey: {fmt.Sprintf("participants = ['F']\n"+
			"ouch_accounts = [{username='O', password='word%d', participant='F', max_rate=%d}]", password, rate)}}
	}
	r.cfg.Strict = true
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
