// Package cluster runs the replicas of a cluster as processes of this host. It writes the replicas'
// configuration, starts and restarts them, kills them for a drill, and keeps DIR/cluster.json up to
// date. When it stops it removes its files, except those of a lasting demo. Package remote sends
// the requests to these clusters, and to all others.
//
// A cluster on one host is a directory. A lock on DIR/cluster.lock says that the cluster runs, and
// ends with its process. Replica processes watch a pipe from their parent and end when it does.
// Shared memory and its sockets have no names in the file system, so a crash of everything leaves
// none of them behind.
//
// # Files
//
//	cluster.go     start, follow, stop; package localcluster supervises the processes
//	options.go     what cluster to start
//	file.go        DIR/cluster.json, by which commands find a running cluster
//	reach.go       the ports that a client can reach, and their TLS
//	products.go    the instruments that are listed now, which that file may lack
//	requests.go    the client for requests to a cluster
//	bootstrap.go   asks the empty replicas to begin; the token of all replicas
//	journals.go    where a demo's journals are
//	prepare.go     writes the replicas' files; configure.go changes one for its next start
//	installed.go   the settings and certificates of `exchange config init`, on one machine
//	light.go       the bounds of a demo's memory and files
//	memory.go      the journals' shared memory, and its substitute on macOS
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
//	attached.go    for drills: a cluster that somebody else has started; clocks.go its hosts' clocks
//	port_owner.go  for drills: whether a process of this host listens at a replica's port
package cluster
