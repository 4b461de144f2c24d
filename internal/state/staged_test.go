package state

import (
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/config"
)

// A panic would count as a death at the entry, and after two deaths the entry would be poisoned.
func TestAJournalWithNewerRulesRefusesTheStart(t *testing.T) {
	cfg := config.Default()
	cfg.Limits.Orders, cfg.Limits.ClientIDs = 100, 1000
	stored, err := LoadStored(&cfg, nil)
	if err != nil {
		t.Fatal(err)
	}
	raise := book.Command{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour() + 1}
	err = stored.staged.Replay(raise.AppendTo(nil), 0)
	if err == nil || !strings.Contains(err.Error(), "run the newer program") {
		t.Errorf("the replay ends with: %v", err)
	}
}
