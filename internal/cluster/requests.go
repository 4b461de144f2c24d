package cluster

import "exchange/internal/remote"

// Client returns the client for requests to the cluster. It has the replicas' token.
func (c *Cluster) Client() *remote.Client { return c.client }

// These are the answers of the client's Look.
type (
	Survey        = remote.Survey
	ReplicaStatus = remote.ReplicaStatus
)
