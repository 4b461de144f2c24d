package server

import "exchange/internal/server/publish"

// forFeed returns the parts and functions of this replica that package publish needs.
func (r *Replica) forFeed() publish.Replica {
	return publish.Replica{
		Config: r.cfg, Log: r.log, Ports: r.ports, Status: r.status.Load, Directory: r.entry.Directory(),
		Private: r.web.User, UseArchive: r.archiveFeed, GiveWay: r.clientsReconnecting,
		ClusterID: func() string { return r.loop.ClusterID() }, CatchUp: func() bool { return r.http.CatchUp() },
		Stopping: func() bool { return r.loop.Stopping() }, Fail: r.fail,
	}
}
