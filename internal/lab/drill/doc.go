// Package drill repeatedly disturbs a cluster of real processes under load, and checks that nothing
// was lost, duplicated or numbered wrongly.
//
//	scenario.go    what happens to the leader: killed, stopped, asked to hand over
//	stale_role.go  a leader that was replaced long ago, or whose clock is wrong
//	disks.go       what happens to all replicas, or to what one has on disk; disk/ is a disk with faults on request
//	mistakes.go    what an operator does wrong, in mistakes_*.go; operator.go has the steps
//	auctions.go    the leader dies in a call or an auction
//	reference_data.go  instruments, participants and accounts change; newcomer.go has their clients
//	members.go     members are added, removed and moved
//	upgrade.go     an older program is replaced; steps.go has the steps of such maintenance
//	followers.go   what happens to followers, and to a majority
//	crowds.go      many clients at once, and bad ones
//	partitions.go  packets lost between replicas; network_linux.go gives each a network of its own
//	loss.go        a power cut that may cost orders: how many, and from how long before
//	scene.go       one drill: cluster, clients, receivers, repetitions, and the comparison at the end
//	strike.go      one repetition: the fault, the next leader, the outages
//	loss_check.go  what was lost when a drill does not come to its end
//	load.go        a client that keeps requests under way, and records its reports; load_fix.go and load_ouch.go have the messages
//	load_rest.go   a REST client that repeats its requests; rest_check.go has its checks
//	numbers.go     a session's inbound numbers: none missing, none used twice
//	feedcheck.go   the feed of every replica: no gap, one content for each number, books as the clients know them
//	timeline.go    what followed each strike, until all replicas vote again
//	report.go      one drill's result; results.go several, as they are saved
//	measures.go    the figures with names, and objectives for them; compare.go compares two runs by them
//	text.go        page.go junit.go  the results for a terminal, a browser and a build server
//	suite.go       several scenarios with one report; files.go saves reports and logs
//	week/          a drill of its own: seven trading days
package drill
