// Package httpapi serves a replica's HTTP ports. The ports http, http_tls and http_public serve
// market data, orders over REST and the public web page. The ports http and admin also serve the
// replica's own routes: those that package replicaapi lists, the operators' actions of package
// admin, and /metrics. All four ports answer /healthz and /readyz.
//
//	server.go         the ports, and what they need from the replica
//	routes.go         which handler gets a request
//	access.go         who may use the replica's own routes
//	tokens.go         which of these routes need a token on the port http
//	identity.go       requests that are meant for another cluster
//	logins.go         the leader's check that an operator's login is still valid
//	roles.go          what an operator's role allows
//	operate.go        operators' actions
//	to_leader.go      passing actions on to the leader; errors as JSON
//	given_up.go       actions whose clients no longer wait
//	status.go         the status, hashes and books
//	queries.go        reading the whole state without delaying orders
//	read_index.go     reads that must see every acknowledged write
//	state.go          states and settings for other replicas
//	log.go            streaming committed entries to a reader, such as the bridge
//	health.go         /healthz and /readyz
//	opening.go        making requests wait while a demo builds its market
//	page.go           the public page
//	page_call.go      the end time of a call phase, for the public page
//	page_refused.go   logging the web pages that the setting web.origins keeps out
//	operator_page.go  the operator's page
//	no_answer.go      explaining to an operator why another member does not answer
//	profiler.go       Go's profiler, on a port of its own
package httpapi
