// Package peers compares a replica with the other members of its cluster: their states, clocks,
// cluster versions, settings, limits and schedules. It reports the results, and stops a replica
// whose state differs from that of a majority. It proposes no commands. Package leader does that,
// based on these results.
//
//	monitor.go         the requests to the other replicas, and the comparison of states
//	hashes.go          this replica's state hashes after its last commands
//	clock.go           the time of day, which follows a majority of the clocks
//	clock_readings.go  reading the other voters' clocks
//	versions.go        the newest cluster version that all replicas support
//	lowest_version.go  raising older data, and refusing members with an older program
//	settings.go        the settings that must be equal at all replicas
//	tables.go          the sizes of all replicas' tables
//	disks.go           whether enough voters have disk space
//	statements.go      whether other replicas can answer the lists that this one cannot yet
//	schedules.go       the schedule in the configuration files of a majority
//	proof_secret.go    the shared key for remembering checked passwords
//	bridges.go         how far the bridges have published
package peers
