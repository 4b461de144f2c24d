package peers

import (
	"testing"
	"time"

	"exchange/internal/config"
)

func TestTheDisksAreFullIfNoMajorityHasRoom(t *testing.T) {
	// Each letter is a voter, beginning with this replica: r has room, s is short of it, and the
	// capitals said so before they fell silent.
	for voters, full := range map[string]bool{
		"r": false, "s": true, "rrr": false, "rrs": false, "srr": false, "rss": true, "ssr": true,
		"rsR": true, "rrS": false, "rRR": false, "rSS": false, "rrrss": false, "rrRss": true,
	} {
		cfg, now := config.Default(), time.Now()
		cfg.ID, cfg.Members = 1, nil
		for i := range voters {
			cfg.Members = append(cfg.Members, config.Member{ID: i + 1})
		}
		s := monitorOf(&cfg, nil)
		s.r.LacksRoom = func() bool { return voters[0] == 's' }
		for i, voter := range voters[1:] {
			at := now.Add(-roomLasts)
			if voter == 'R' || voter == 'S' {
				at = at.Add(-time.Second)
			}
			s.noteDisk(i+2, voter == 's' || voter == 'S', at)
		}
		s.judgeDisks(now)
		if s.DisksFull() != full {
			t.Errorf("%s: DisksFull is %t", voters, s.DisksFull())
		}
	}
}
