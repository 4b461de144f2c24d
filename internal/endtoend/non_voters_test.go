//go:build long

package endtoend

import (
	"syscall"
	"testing"

	"exchange/book"
	"exchange/internal/cluster"
	"exchange/internal/config"
)

// One voter opens the market under the newest rules while both members without a vote are away.
// One of them joins later, with complete records. It cannot lead, and makes no quorum.
func TestMembersWithoutAVote(t *testing.T) {
	t.Parallel()
	s := newServed(t, func(c *config.Config) {
		c.Members[1], c.Members[2] = c.Members[1].WithoutVote(), c.Members[2].WithoutVote()
	})
	s.start(1)
	s.leader(0)
	s.start(2)
	var survey cluster.Survey
	s.until("2 follows under the newest rules", func() bool {
		survey = s.survey()
		return survey.Following() == 2 && len(survey.Hashes) == 2 && survey.Status(2).ClusterVersion == book.NewestVersion
	})
	if own := survey.Status(2); !survey.Agree || own.Voter || len(own.Records.Warnings) > 0 {
		t.Errorf("agree: %v; %+v; %+v", survey.Agree, own, own.Records)
	}
	expectOutput(t, 0, []string{"status", "-c", s.file[2]}, "  non-voter  ", "  down  ", "non-voters: 2, 3 (")
	expectOutput(t, 0, []string{"config", "check", s.file[2]}, "voters: 1;")
	refused(t, 1, []string{"admin", "switchover", "--to", "2", "-c", s.file[1]}, "replica 2 is a non-voter")
	if is, _ := figure(s.scrape(2), "exchange_non_voter"); is != 1 {
		t.Errorf("exchange_non_voter is %v", is)
	}
	s.signal(1, syscall.SIGKILL)
	_ = s.wait(1)
	expectOutput(t, 1, []string{"status", "-c", s.file[2]}, "no quorum: 0 of 1 voters")
	s.start(1)
	s.until("1 continues, and 2 follows it", func() bool {
		survey = s.survey()
		return survey.Leader == 1 && survey.Following() == 2
	})
}
