package admin

import (
	"errors"
	"testing"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/reference"
)

// A replica whose state lags may offer its file after the market has opened.
func TestTheLeaderTakesAFoundingFileOnlyUntilTheMarketOpens(t *testing.T) {
	r, cfg := emptyMarket(book.KnownBehaviour()), config.Default()
	offer := func() error {
		_, err := FollowFile.Serve(r, FileRequest(reference.File{Replica: 1, Data: reference.OfConfig(&cfg), FoundsOnly: true}))
		return err
	}
	r.recordsLeft = 3
	if offer() == nil {
		t.Fatal("the first leader has not died")
	}
	if err := offer(); err != nil || r.NumSessions() != len(cfg.FIXSessions)+len(cfg.OUCHAccounts) {
		t.Fatalf("the next leader has %d sessions: %v", r.NumSessions(), err)
	}
	r.apply(book.Command{Kind: book.SystemEvent, Code: book.StartOfSystemHours})
	cfg.Participants = append(cfg.Participants, "LATE")
	before := r.Index()
	if err := offer(); !errors.Is(err, ErrUndecided) || r.Index() != before {
		t.Errorf("a late offer has caused %d commands: %v", r.Index()-before, err)
	}
}
