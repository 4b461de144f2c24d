// Package remote sends the requests of commands to any running cluster, on this host or on others.
// A Client has a login, and knows which cluster its requests are meant for. It finds the leader,
// and repeats a request after a change of leader if that is safe.
//
//	client.go          Client and its login
//	token.go           the login at the port http
//	identity.go        a command acts only on the cluster that it was given
//	query.go           questions to replicas; operate.go sends the operations of package admin
//	leader.go          finds the leader, and notices that it was replaced
//	refusal.go         the errors of replicas that a command cannot ask
//	found.go           the operator's request to create a cluster
//	members.go         the members in effect, and changes of them
//	present.go         how far the replicas have got
//	archive.go         has a replica repair its archive for a backup
//	recover.go         what the members have on disk, and the request to continue from one
//	recover_poison.go  the request to set a poisoned command aside
package remote
