// Package replicaapi describes the HTTP ports of a replica: their routes, the types of their
// answers, and the client that asks them. The server answers with these types, and tools and other
// replicas read them, so no tool imports the server.
//
//	client := replicaapi.NewClient(replicaapi.Options{})
//	var status replicaapi.Status
//	_, err := client.Get("127.0.0.1:9101", replicaapi.StatusPath, time.Second, &status)
//
// Programs of different versions ask each other, so a route or a JSON key is never renamed or
// removed.
//
//	routes.go        paths and headers
//	status.go        the answer to /v1/status
//	status_parts.go  its sections
//	archive.go       the messages that an archive lacks
//	standby.go       what a takeover by another site would lose
//	bridges.go       how far the bridges have published
//	clock.go         the market's time against the clocks
//	certificates.go  when certificates expire, and failures of TLS
//	build.go         which program runs
//	answers.go       the answers by which replicas compare their states and confirm reads
//	stale.go         the header of an answer that may be out of date
//	books.go         the books as text
//	client.go        requests, with the login, TLS and timeouts
//	send_once.go     requests that have no effect after they were given up
//	late.go          TLS handshakes that outlive their requests
//	refused.go       finds out that a replica has refused the caller's certificate
package replicaapi
