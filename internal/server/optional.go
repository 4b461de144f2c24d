package server

import (
	"exchange/consensus/replica"
	"exchange/internal/admin"
	"exchange/internal/state"
)

// The packages replica and admin find these methods by type assertions, so only these lines
// make the compiler check them.
var (
	_ replica.ExtendedApplication = (*Replica)(nil)
	_ replica.ExtendedStaged      = (*staged)(nil)
	_ replica.ExtendedState       = (*state.Copy)(nil)
	_ replica.Amender             = (*staged)(nil)
	_ replica.Prompt              = (*Replica)(nil)
	_ replica.Releaser            = (*Replica)(nil)
	_ replica.Streamer            = (*Replica)(nil)

	_ admin.MemberHost = operated{}
)
