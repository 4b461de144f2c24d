// Package httpapi serves a replica's HTTP ports. The ports http, http_tls and http_public answer
// everybody's questions about the market, take orders and have the page. The ports http and admin
// also have the replica's own routes, which package replicaapi lists, those of package admin, and
// /metrics, /healthz and /readyz.
//
//	server.go         the ports, and what they need from the replica
//	routes.go         which handler gets a request
//	access.go         who may use the replica's own routes
//	identity.go       requests that are meant for another cluster
//	logins.go         an operator's login must still hold at the leader
//	roles.go          what an operator's role allows
//	operate.go        operators' actions
//	to_leader.go      actions at a replica that does not lead; errors as JSON
//	status.go         the status, hashes and books
//	queries.go        reading the whole state while orders come
//	read_index.go     reads that see every write
//	state.go          states and settings for other replicas
//	log.go            the log for a bridge
//	health.go         /healthz and /readyz
//	opening.go        requests wait while a demo builds its market
//	page.go           the public page
//	page_call.go      when a call phase ends, for that page
//	operator_page.go  the operator's page
//	no_answer.go      why another member does not answer, in an operator's words
//	profiler.go       Go's profiler, on a port of its own
package httpapi
