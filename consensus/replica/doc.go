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
// The replica and its loop:
//
//	replica.go            Open, Run, Stop, Do
//	config.go             Config; directories.go checks its two directories
//	loop.go               the loop: its work, and where it waits
//	prompt.go             a leader's turn begins with the clients' commands
//	machine.go            Machine and Service
//	application.go        Application and its state
//	freeze.go             other goroutines read the state while the loop applies nothing
//	provider.go           access to the memory of other replicas
//	suspicion.go          how soon a silent leader is replaced
//	keep_awake.go         keeps processors awake for clients that wait for each answer
//	status.go             Status; turn_times.go measures the turns of the loop
//	clock_*.go            the loop's clock
//	advice.go             adds what to do to an error about a directory
//
// Clients:
//
//	clients.go            clients of the leader; client_limit.go bounds the connections
//	http.go               clients of a follower; requests of other replicas, which secret.go guards
//	forwarded.go          when a forwarded client has to connect again
//	stream.go             clients at every member: their commands pass to the leader by WRITEs
//	stream_*.go           its ring, both ends, how they wake each other, and signs of life
//
// The cluster and its members:
//
//	join.go               whether a cluster exists
//	identity*.go          which cluster it is, who belongs to it, and when a new one may begin
//	incarnation.go        which start of the replica this is
//	members*.go           changes of members; how they are stored and spread
//	seats.go              members without a vote
//
// State transfer:
//
//	state_fetch.go        a returning replica fetches its state from another one
//	state_continue.go     or only the entries that its journal lacks
//	state_source.go       the other one copies the state; state_rebuild.go does so from its journal
//	state_entries.go      and keeps the entries that were decided meanwhile, for the receiver
//	buffered_entries.go   entries that wait to be applied until the copy is made
//	transfer_timeout.go   members that do not answer; request_timeout.go waits longer for far ones
//
// The journal:
//
//	storage.go            the journal
//	snapshot*.go          snapshots: saved, copied from a follower, or as a journal's new beginning
//	resume*.go            a start with a journal, and what follows when a majority has ended
//	epoch_members.go      the agreement on where the cluster continues (package epoch)
//	epoch_file.go         what a replica has promised in it
//	history.go            whether journals have the same entries
//	takeover*.go          other members replace voters that are lost
//	choices.go            what each of an operator's ways on would lose
//	first_state.go        whether the founders began with the same state
//	set_aside.go          entries that the cluster continues without
//	poison*.go            entries whose execution ends the process
//	stored_mark.go        whether the journal was cut short
//	repair.go             damaged records
//	keeper.go             Keeper: keeps entries for longer than the journal does
//	lasting.go            which entries may go to a system that cannot take them back
//	pace.go               pauses in long work on the disk
//
// The policies of durability:
//
//	durability.go         which copies there are before an answer
//	policy.go             which policy is in force
//	policy_voters.go      the voters' configurations choose it
//	unjournaled.go        the epoch of a replica without a journal
//	release.go            what is sent waits for disks
//	backlog.go            for how long
//
// Package thread sets up the loop's thread, pages gets large pages, and ending resets the
// connections of a killed process.
//
// # What the package does for an application
//
//   - It counts every start of a replica. A replica that lost its memory is a learner: it does not
//     vote until it has the decided state.
//   - A new leader first proposes an entry of its own, and answers clients only when that has been
//     applied. Then its state is current.
//   - A returning replica gets its state from a follower, if there is one, and then the entries
//     decided since. With a journal it usually needs only the entries.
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
// it still votes and receives the log. A Rebuilder can avoid that pause. Member ids are 1 to 16.
package replica
