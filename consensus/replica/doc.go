// Package replica runs a deterministic application on a consensus node, for example a counter, a
// key-value store or an exchange. All replicas have the same state. A command that was acknowledged
// to a client is kept as long as a majority of the replicas runs.
//
// There are two ways to write an application:
//
//   - Machine: any goroutine of the leader calls Service.Execute and gets the answer to its
//     command. A Pipeline submits several commands without waiting. Begin with OpenMachine.
//     examples/counter and examples/kv are whole programs.
//   - Application: it runs on the replica's loop. The loop gives it the committed payloads and asks
//     it for new ones, without another goroutine between them.
//
// # What the package does for an application
//
//   - Replicas with empty directories wait until an operator bootstraps a cluster (Config.Found,
//     RequestFounding). So hosts that boot without their disks serve no empty state.
//   - It counts every start of a replica. A replica that has lost its memory is a learner: it does
//     not vote until it has caught up with the committed state.
//   - A new leader first proposes an entry of its own, and answers clients only when it has applied
//     that entry. Its state is up to date by then.
//   - A returning replica gets its state from a follower, if there is one, and then the entries
//     that were committed since. With a journal it usually needs only the entries.
//   - Members are added, removed and moved while the cluster runs (Replica.ChangeMembers).
//   - A command that is longer than a log entry is sent in parts.
//   - A leader that has no state hands over to another replica.
//   - Clients of a follower are forwarded to the leader, or refused. With a Streamer they stay
//     connected to their member, even when the leader changes.
//   - The loop has a thread of its own, which runs at once when another replica has died. The loop
//     never waits for a socket or a disk.
//
// # Durability
//
// Every committed entry also goes to a journal on disk (Config.Journal). Config.Durability says
// which copies of an entry must exist before the entry is released, that is, before its results may
// leave a replica:
//
//	none       the memory of a majority; no journal
//	memory     the same, while a journal is at most MaxBehindEntries and MaxBehind behind
//	one-disk   the memory of a majority and one disk
//	disk       the disks of a majority; the default
//
// The state machine executes an entry at once, and only its output waits. A Service delays its
// answers in this way. An Application that sends anything itself implements Releaser. When the
// policy cannot be met, nothing is released, and Status.Held says why. The policy in effect is
// lowered only when most voters ask for that. A replica whose journal fails stops, and the others
// continue. A replica whose disk hangs reports that in Status.DiskHung, and hands over if it leads.
// A replica whose journal is deleted or damaged reports that in Status.JournalDamage, and repairs
// it.
//
// # The identifiers of recovery
//
// When replicas meet after an outage, these identifiers decide whose data counts. The first four
// are compared in the order of the table. The "epoch file" is the file named epoch in
// Config.Journal, and "Dir" is Config.Dir.
//
//	cluster id    is       a hash of the cluster's secret number, which is random
//	              code     Replica.ClusterID; the number is identity.number and Origin.Founded
//	              set by   the founders, once. A restore and Config.Found make a new cluster
//	              stored   in the epoch file, and in Dir/replica-N.id
//	              wins     neither: replicas of two clusters refuse each other
//
//	takeover      is       the time at which an operator last replaced the voters
//	              code     epoch.TakeOver.At, Membership.TookOver
//	              set by   Survivors.TakeOver. It equals the history that the takeover begins
//	              stored   in the epoch file, and in each later list of members
//	              wins     the later one, even against a running cluster (but see below)
//
//	history       is       the time at which the cluster last continued with a possible loss
//	              code     epoch.Origin.History, Membership.History, Replica.History
//	              set by   a takeover, a restore, ContinueFrom, or Config.Found after a loss
//	              stored   in the epoch file
//	              wins     the later one. If the earlier one has restarted since the later one
//	                       began, a running one wins, and the other's replicas fail to start
//
//	epoch         is       the number of a period in which the cluster keeps a majority
//	              code     epoch.Epoch.Number, Membership.Epoch; Epoch.Memory for connections
//	              set by   the voters, when they agree where to continue (the epoch's "base")
//	              stored   in the epoch file, and in each record of the journal
//	              wins     the higher one within a history. Within an epoch, the longer journal
//
//	ballot        is       the number of one attempt to agree on the next epoch
//	              code     epoch.Ballot, Record.Promised, Record.Accepted
//	              set by   the member that coordinates the attempt
//	              stored   in the epoch file, until that epoch has begun
//	              wins     the higher one, as in Paxos
//
//	list version  is       the number of changes of the list of members
//	              code     Membership.Version, epoch.List.Version
//	              set by   the leader, with each entry that changes the list, and by a takeover
//	              stored   in those entries and in snapshots. The newest known list is in the epoch
//	                       file, or without a journal in Dir/replica-N.members
//	              wins     the higher one, if takeover, history and epoch are equal. If a list
//	                       names no cluster, its version counts before history and epoch
//
//	directory     is       a number that rises each time a member's journal directory is replaced
//	number        code     epoch.Record.Directory; Record.Others has those of the other members
//	              set by   the member, when a new or outdated directory first takes part, or
//	                       when it has to cancel a promise
//	              stored   in the epoch file of the member, and in those of the other members
//	              wins     the higher one: the promises of a replaced directory are ignored
//
//	incarnation   is       a number that rises with each start of a replica
//	              code     incarnation.number, Replica.Incarnation
//	              set by   the replica, at each start, and when it enters another epoch
//	              stored   in Dir/replica-N.incarnation, and in the epoch file
//	              wins     the higher one: its connections replace those of a lower one. A journal
//	                       with a lower incarnation than Dir is an old copy
//
// The term, which decides between leaders within an epoch, belongs to package consensus.
//
// # A replica that has missed a takeover
//
// The replica learns of the takeover from another member's list (members_http.go), or from a
// message about epochs (epoch_members.go). A replica that starts asks for the lists before it
// takes part in any epoch. The rules in takeover_rivals.go then decide. The replica ignores
// a takeover that was given up. While its own cluster runs, it also ignores a takeover that does
// not run, or that has had an outage since the operator's command. After such an outage, a replica
// that may have entries which the takeover lacks waits for the operator (takeover_dispute.go).
// Otherwise it follows:
//
//   - A voter of the old site leaves its epoch, even if it has a leader (resume.go). It sets aside
//     the entries that the new history lacks (storage.yield in takeover.go, and
//     journal_set_aside.go). If its application has executed those entries, Run returns an error,
//     and the replica must be started again. It then fetches what it lacks (state_continue.go),
//     and joins as a non-voter, because the takeover names the new voters.
//   - A non-voter with a journal does the same, and stays a non-voter.
//   - A member that the new site has removed gets only the list of members, which names the new
//     epoch (Replica.adoptAnswer in takeover_rivals.go). It sets its entries aside too, and then
//     Run returns an error. That is ErrRemoved, unless its application has executed those entries.
//   - A replica without a journal has nothing to set aside. When it has lost its leader, it asks
//     the new voters for their epoch. It joins that epoch if it has applied no entry. Otherwise it
//     stops, and takes their state at its next start (epoch_without_journal.go).
//
// # Limits
//
// Without a journal the state is only in memory: when a majority of the replicas has ended, the
// cluster cannot continue. While a replica copies its state for another one it applies nothing, but
// it still votes and receives the log. An ExtendedState can avoid that pause. Member ids are 1 to
// 16.
//
// # Sub-packages
//
// Package thread sets up the loop's thread, package pages gets large pages, and package ending
// resets the connections of a killed process.
package replica
