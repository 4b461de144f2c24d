package peers

import (
	"testing"

	"exchange/internal/config"
)

func TestClientsAreSentOnlyToAMemberThatHasStatements(t *testing.T) {
	// Each letter is a member, beginning with this replica: h has its statements, m makes them or
	// is silent, u has not been asked yet, and f has them at another site.
	for members, want := range map[string]bool{
		"m": false, "mmm": false, "mmf": false, "hhh": false, "hmm": false, "mmh": true, "muu": true,
	} {
		cfg := config.Default()
		cfg.ID, cfg.Members = 1, nil
		for i, member := range members {
			cfg.Members = append(cfg.Members, config.Member{ID: i + 1})
			if member == 'f' {
				cfg.Members[i].Site = "far"
			}
		}
		s := monitorOf(&cfg, nil)
		s.r.MakesStatements = func() bool { return members[0] == 'm' }
		for i, member := range members {
			if member != 'u' {
				s.noteStatements(i+1, member != 'm')
			}
		}
		if got := s.OthersHaveStatements(); got != want {
			t.Errorf("%s: OthersHaveStatements is %t", members, got)
		}
	}
}
