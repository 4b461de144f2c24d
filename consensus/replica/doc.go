// Package replica runs a deterministic application on a consensus node: a counter, a key-value
// store, an exchange. All replicas have the same state, and what a client got an answer for is
// kept as long as a majority of the replicas runs.
//
// There are two ways to write an application:
//
//   - Machine: any goroutine of the leader calls Service.Execute and gets the answer of its
//     command. Begin with OpenMachine; examples/counter and examples/kv are whole programs.
//   - Application: it runs on the replica's loop. The loop gives it the decided payloads and asks
//     it for new ones, without another goroutine between them.
//
// # Files
//
//	replica.go           Open, Run, Stop, Do
//	loop.go              the loop: its work, and where it waits
//	machine.go           Machine and Service
//	application.go       Application and its state
//	clients.go           clients of the leader
//	http.go              clients of a follower; requests of other replicas
//	forwarded.go         when a forwarded client has to connect again
//	stream.go            clients at every member: their commands pass to the leader by WRITEs
//	join.go              whether a cluster exists
//	identity.go          which cluster it is, and who belongs to it
//	incarnation.go       which start of the replica this is
//	state_fetch.go       a returning replica fetches its state from another one
//	state_source.go      the other one copies it
//	state_entries.go     and keeps the entries that were decided meanwhile
//	transfer_timeout.go  members that do not answer
//	members.go           changes of members; how they are stored and spread
//	storage.go           the journal
//	resume.go            a start with a journal, and what follows when a majority has ended
//	epoch_members.go     the agreement on where the cluster continues (package epoch)
//	history.go           whether journals have the same entries
//	set_aside.go         entries that the cluster continues without
//	poison.go            entries whose execution ends the process
//	stored_mark.go       whether the journal was cut short
//	repair.go            damaged records
//	snapshot.go          snapshots
//	durability.go        the policies: which copies there are before an answer
//	policy.go            which of them is in force
//	policy_voters.go     the voters' configurations choose it
//	unjournaled.go       the epoch of a replica without a journal
//	release.go           what is sent waits for disks
//	backlog.go           for how long
//	pace.go              pauses in long work on the disk
//	provider.go          access to the memory of other replicas
//	thread/            the loop's thread           pages/          large pages
//
// # What the package does for an application
//
//   - It counts every start of a replica. A replica that lost its memory is a learner: it does not
//     vote until it has the decided state.
//   - A new leader first proposes an entry of its own, and answers clients only when that has been
//     applied. Then its state is current.
//   - A returning replica gets its state from a follower, if there is one, and then the entries
//     decided since.
//   - Members are added, removed and moved while the cluster runs (Replica.ChangeMembers).
//   - Commands longer than a log entry are sent in parts.
//   - A leader whose state is missing hands over the leadership.
//   - Clients of a follower are forwarded to the leader, or refused. With a Streamer they stay
//     at their member, also when the leader changes.
//   - The loop has a thread of its own, which runs at once when another replica has died. It never
//     waits for a socket or a disk.
//
// # Durability
//
// With Config.Journal every decided entry also goes to a journal on disk. Config.Durability says
// which copies there are before anything that follows from an entry leaves a replica:
//
//	none       the memory of a majority; no journal
//	memory     the same, while a journal is at most MaxBehindEntries and MaxBehind behind
//	one-disk   the memory of a majority and one disk
//	disk       the disks of a majority
//
// The state machine runs ahead; only what is sent waits. A Service does that for its answers. An
// Application that sends anything itself implements Releaser. When the policy cannot be met,
// nothing is released, and Status.Held says why. The policy in force is lowered only when most
// voters ask for that. A replica whose journal fails stops, and the others continue.
//
// # Limits
//
// Without a journal the state is only in memory: when a majority of the replicas has ended, the
// cluster cannot continue. While a replica copies its state for another one it applies nothing, but
// it still votes and receives the log. Member ids are 1 to 16.
package replica
