// Package cluster runs the replicas of a cluster as processes of this host, and sends the requests
// of commands to any running cluster. It writes the replicas' configuration, starts and restarts
// them, kills them for a drill, and keeps DIR/cluster.json up to date. When it stops it removes its
// files, except those of a lasting demo.
//
// A cluster on one host is a directory. A lock on DIR/cluster.lock says that the cluster runs, and
// ends with its process. Replica processes watch a pipe from their parent and end when it does.
// Shared memory and its sockets have no names in the file system, so a crash of everything leaves
// none of them behind.
//
// # A cluster on this host
//
//	cluster.go     start, follow, stop; package localcluster supervises the processes
//	options.go     what cluster to start
//	file.go        DIR/cluster.json, by which commands find a running cluster
//	prepare.go     writes the replicas' files; configure.go changes one for its next start
//	light.go       the bounds of a demo's memory and files
//	ports.go       the replicas' ports; addresses.go their loopback addresses
//	hosts.go       follows changes of members
//	claim.go       which files in the directory belong to the cluster; lock.go, clean.go, trust.go
//	persistent.go  a lasting demo: the next one continues its market
//	earlier.go     what a lasting demo has left for the next one
//	opening.go     a demo's clients wait until its market is whole
//	reset.go       a demo's market begins anew
//	ended.go       the note that a demo has ended, for those who wait for it
//	network.go     a demo that other hosts reach: its ports and its certificate
//	own_files.go   further files that a demo writes into its directory
//	player.go      the account with which `exchange play` trades in a demo
//	sample.go      the sample market of the demo; keys.go API keys and deposits
//	faults.go      for drills: faults of disks and clocks, and the replicas' logs
//	older.go       for drills: a replica runs another version of the program
//	attached.go    for drills: a cluster that somebody else has started
//
// # Requests to any cluster
//
//	client.go      the process's one replicaapi.Client, and its login
//	identity.go    a command acts only on the cluster that it was given
//	query.go       questions to replicas; operate.go sends the operations of package admin
//	leader.go      finds the leader, and notices that it was replaced
//	refusal.go     the errors of replicas that a command cannot ask
//	found.go       the operator's request to create a cluster
//	members.go     the members in force, and changes of them
//	products.go    the instruments that are listed now
//	journals.go    where a demo's journals are, and how far the replicas have got
//	recover.go     what the members have on disk, and the order to continue from one
//	recover_poison.go  the order to set a poisoned command aside
package cluster
