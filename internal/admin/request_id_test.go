package admin

import (
	"errors"
	"strings"
	"testing"

	"exchange/book"
)

// dying is a leader that commits only so many of the commands that it proposes.
type dying struct {
	*oneMarket
	left int
}

func (r *dying) Propose(f func(*book.Market) ([]book.Command, error)) error {
	commands, err := f(r.Market)
	n := min(r.left, len(commands))
	r.apply(commands[:n]...)
	r.left -= n
	r.losesLead = r.losesLead || n < len(commands)
	return err
}

func TestARepeatedNewDayFailsIfItsDayHasEnded(t *testing.T) {
	for _, request := range []string{"new-day?request_id=a", "new-day?session=MON"} {
		r := openMarket()
		if err := serve(t, r, request); err != nil {
			t.Fatal(err)
		}
		r.apply(book.Command{Kind: book.SystemEvent, Code: book.EndOfMarketHours},
			book.Command{Kind: book.SystemEvent, Code: book.EndOfSystemHours},
			book.Command{Kind: book.SystemEvent, Code: book.EndOfMessages})
		if err := serve(t, r, request); err == nil || !strings.Contains(err.Error(), "stays closed") {
			t.Errorf("%s: %v", request, err)
		}
	}
}

func TestADryRunOfADepositNeedsNoID(t *testing.T) {
	expectAnswers(t, openMarket(), [][2]string{
		{"deposit?participant=FIRM&currency=USD&amount=1&dry_run=true", "FIRM would have 1 USD"},
		{"deposit?participant=FIRM&currency=USD&amount=1&dry_run=false", "the id is missing"},
	})
}

func TestANewDayWithAnIDBeginsOnceWhereverTheLeaderDies(t *testing.T) {
	for commands, died := 0, true; died; commands++ {
		r := openMarket()
		_ = serve(t, &dying{r, commands}, "new-day?request_id=a&operator=ann")
		died, r.losesLead = r.losesLead, false
		for _, step := range [][2]string{{"a", "DAY2"}, {"a&reset=false", "DAY2"}, {"b", "DAY3"}, {"a", "DAY3"}} {
			err := serve(t, r, "new-day?operator=bob&request_id="+step[0])
			if err != nil || r.FeedSession() != step[1] {
				t.Fatalf("death after %d commands, step %v: session %s, error %v", commands, step, r.FeedSession(), err)
			}
		}
	}
}

func TestANewDayWithoutAnIDBeginsOnceAfterEndDay(t *testing.T) {
	r := openMarket()
	for r.Phase() != book.EndOfMessages {
		r.apply(EndOfDay(r.Market, nil)...)
	}
	if err := serve(t, r, "new-day"); err != nil {
		t.Fatal(err)
	}
	begun := r.FeedSession()
	err := serve(t, r, "new-day")
	if err == nil || !strings.Contains(err.Error(), "needs an id") || r.FeedSession() != begun {
		t.Errorf("the repeat: %v; the session was %s, and is %s", err, begun, r.FeedSession())
	}
}

func TestANamedDayBeginsOnceWhereverTheLeaderDies(t *testing.T) {
	for commands, died := 0, true; died; commands++ {
		r := openMarket()
		_ = serve(t, &dying{r, commands}, "new-day?session=MON")
		died, r.losesLead = r.losesLead, false
		if err := serve(t, r, "new-day?session=MON"); err != nil || r.FeedSession() != "MON" {
			t.Fatalf("death after %d commands: session %s, error %v", commands, r.FeedSession(), err)
		}
		before := r.NextFeedSeq()
		said := (&story{t: t, r: r}).ask("new-day?session=MON", nil)
		if !strings.HasPrefix(said, repeatText) || r.NextFeedSeq() != before {
			t.Errorf("death after %d commands: the repeat says %s", commands, said)
		}
	}
}

func TestAnEmptyIDIsRefused(t *testing.T) {
	if err := serve(t, openMarket(), "new-day?request_id="); !errors.As(err, new(BadRequest)) {
		t.Errorf("got %v", err)
	}
}

func TestAKeyWithAnIDIsAddedOnce(t *testing.T) {
	const add = "key/add?participant=FIRM&request_id=a"
	for _, diesAfter := range []int{0, 1} {
		r := openMarket()
		r.recordsLeft = diesAfter
		if err := serve(t, r, add); errors.Is(err, ErrUndecided) != (diesAfter > 0) {
			t.Fatal(err)
		}
		key := r.APIKeys()[0].ID
		for _, keys := range []int{1, 0} {
			if err := serve(t, r, add); err == nil || !strings.Contains(err.Error(), key) || len(r.APIKeys()) != keys {
				t.Errorf("a repeat leaves %d keys, want %d; error %v", len(r.APIKeys()), keys, err)
			}
			_ = serve(t, r, "key/remove?key="+key)
		}
		if err := serve(t, r, add+"2"); err != nil || len(r.APIKeys()) != 1 {
			t.Errorf("another id leaves %d keys; error %v", len(r.APIKeys()), err)
		}
	}
}

func TestARepeatedActionSparesLaterOrdersAndConnections(t *testing.T) {
	s := &story{t: t, r: openMarket()}
	for _, want := range []int{0, 1} {
		s.order("ANN>EXCHANGE", "ABC", book.Buy, 100, 1)
		said := s.ask("cancel-orders?participant=FIRM&request_id=a", nil)
		if strings.HasPrefix(said, repeatText) != (want == 1) {
			t.Errorf("request %d: %s", want+1, said)
		}
		if !strings.HasSuffix(said, "1 order of FIRM cancelled\n") || s.r.Resting() != want {
			t.Errorf("%d orders rest, want %d: %s", s.r.Resting(), want, said)
		}
		said = s.ask("disconnect?session=ANN&request_id=a", nil)
		if connected := s.r.Session(1).Connected; connected != (want == 1) {
			t.Errorf("request %d: connected is %t: %s", want+1, connected, said)
		}
	}
}
