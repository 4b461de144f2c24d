package server

import (
	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/server/ownfile"
)

// forOwnFile returns the parts and functions of this replica that package ownfile needs.
func (r *Replica) forOwnFile() ownfile.Replica {
	return ownfile.Replica{
		Config: r.cfg, Log: r.log, Status: r.status.Load, Look: r.look, Operated: operated{r},
		FollowOperators: func() { r.do(func() { r.operators.follow(r.market) }) },
		DropFileLogins:  func() { r.do(func() { r.entry.Directory().Readmit(nil, nil) }) },
	}
}

// look runs f with the market on the replica's main loop. It is a reference.Look.
func (r *Replica) look(f func(*book.Market)) error {
	if !r.do(func() { f(r.market) }) {
		return admin.ErrStopping
	}
	return nil
}
