package server

import (
	"testing"

	"exchange/consensus/replica"
	"exchange/internal/config"

	"github.com/rs/zerolog"
)

// A change of members adds a replica. The list of members from the configuration file then takes
// effect again, as it may after a restore or a recovery. The replica must return to that list.
func TestTheMembersOfTheFileReturn(t *testing.T) {
	cfg := config.Default()
	cfg.ID, cfg.Members = 1, []config.Member{config.MemberAt("127.0.0.1", 9100, 1)}
	cfg.Follow(nil)
	r := &Replica{cfg: &cfg, log: zerolog.Nop()}
	r.members.file = config.Listed(cfg.Members)
	grown := config.Listed(append(cfg.Members, config.MemberAt("127.0.0.1", 9100, 2).WithoutVote()))
	r.membersChanged(replica.Membership{Version: 1, Members: cfg.Program().Replicas(grown)})
	if len(cfg.Current()) != 2 || r.members.version() != 1 {
		t.Errorf("version %d has the members %v", r.members.version(), cfg.Current())
	}
	r.membersChanged(replica.Membership{Members: cfg.Program().Replicas(r.members.file)})
	if s := r.members.status.Load(); len(cfg.Current()) != 1 || s != nil {
		t.Errorf("the members are %v, with the status %+v", cfg.Current(), s)
	}
}
