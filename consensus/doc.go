// Package consensus replicates a log with one-sided writes. It implements Mu (Aguilera et al.,
// "Microsecond Consensus for Microsecond Applications", OSDI 2020).
//
// The leader writes each entry directly into the memory of its followers. An entry is decided when
// a majority of these writes is complete; the followers' processors take no part. Payloads are
// bytes. The application gets them in order from Next. Begin with the examples. Package replica (in
// replica/) runs an application on a node and takes care of the duties listed below.
//
// # Why it is correct
//
// Of 2f+1 replicas f may crash, and messages may take any time. Each replica grants the permission
// to write its log to exactly one other replica, and revokes it before it grants it again. So when
// a leader's WRITE completes, nobody else has written to that log since the leader got the
// permission, and no second phase is needed. The WRITEs of a deposed leader fail, even if it does
// not know that it was deposed. Any two majorities have a replica in common, so a new leader has
// permission for at least one log with everything that the old leader decided. It proposes that
// again before its own entries.
//
// # One entry
//
//  1. leader.go     Propose appends the entry to the leader's own log and WRITEs it into the log of
//     every confirmed follower.
//  2. operation.go  Completions arrive. Each one says how much of the log that follower has.
//  3. leader.go     What a majority of voters has is decided: the first undecided offset (FUO)
//     rises.
//  4. follower.go   Followers read their own memory. Each entry carries the commit offset; after
//     the last entry the leader writes the offset alone.
//  5. node.go       Next returns decided entries to the application, on every node.
//
// # A change of leader
//
//  1. election.go   Every node READs the counter of every other node repeatedly (pull-score). The
//     replica that has the permission for our log stays leader while it is alive and says that it
//     leads. Otherwise the live voter with the lowest id among those that see a majority stands for
//     leader.
//  2. permission.go The candidate requests the permission to write every log. The owner of a log
//     revokes the old permission, grants the new one, and then answers. It lets candidates wait
//     while the present leader is alive.
//  3. catchup.go    From the first majority that answers, the candidate copies what is decided and
//     brings the followers up to it. It WRITEs its proposal number (prepare), READs the ends of
//     their logs, and proposes again what it finds there. Later entries need no prepare.
//  4. handover.go   A leader can hand over on request. No entry is undecided then, and the
//     successor does not have to wait until the old leader counts as silent.
//  5. membership.go Replicas that join later are brought up to date and confirmed. A replica that
//     lost its memory is a learner until then: it does not count for a majority.
//  6. recycle.go    The log is a ring. It is reused up to the lowest log head of the confirmed
//     followers. A follower that stays too far behind for too long is dropped and needs a state.
//
// # Members without a vote
//
// Config.NonVoters get the log, but never lead, count for no majority and delay nothing (seats.go).
// An application that answers clients there waits for Released.
//
// # Changes of members
//
// An entry of ProposeChange gives or takes one seat, or changes only what the application keeps
// about the members. Each node finds it in DecidedChange, and calls SetPeers and SetVoters
// (members.go).
//
// # Disks
//
// A decided entry is in the memory of a majority. An application that also keeps the log on disk
// answers its clients when enough disks have the entry: disks.go, SetStored and Durable. A cluster
// that continues from disk begins its log at the position of the state that all voters have
// (Config.Start).
//
// # Other files
//
//	config.go          Config, and its defaults
//	log.go             the node's own log, a ring
//	peers.go           for applications whose followers pass requests to the leader
//	reconfirm.go       a leader checks that it still leads, without an entry in the log
//	status.go          events, counters and the status
//	leader_changes.go  counts changes of leader by their reason
//	flapping.go        a leader whose links come and go gives up
//	assert.go          the invariants below
//	inspect.go         what a simulation or a test may read of a node
//
// # Duties of those who use this package without package replica
//
//   - Give every start of a replica a higher Incarnation, and store it on disk before New. Set
//     Learner for every start except the first. If the stored number is lost, ask the other members
//     (Begun, Seen) whether this is the first start.
//   - Call Poll in a loop that never blocks. The counter that other replicas watch rises only in
//     Poll.
//   - A new leader proposes an entry at once, and answers clients only when CaughtUp returns true.
//   - After SnapshotNeeded, take the state of another replica at one Position, and call
//     InstallSnapshot. Then apply the entries that follow it.
//   - Split payloads that are longer than MaxPayload.
//   - If a leader's application has no state, call HandOver.
//   - When an application needs long for one entry, call Beat meanwhile.
//   - When Err returns an error, end the process and start it again as a learner.
//
// # Terms of the paper
//
//	background plane, replication plane   backgroundPD, logPD (layout.go)
//	permission request array              requestArray
//	confirmed followers                   peers in state confirmed
//	FUO, first undecided offset           Node.fuo
//	minProposal                           wordMinProposal
//	log head, recycling                   wordHead, recycle.go
//	canary                                the entry's checksum (layout.go)
//	replayer                              Next; a follower's Poll (follower.go)
//	fate sharing                          the counter is part of Poll (publish in node.go)
//
// # Invariants
//
// A node checks these in every Poll, or where the last column says. If one is violated, the node
// stops (Err).
//
//	applied <= handed <= FUO <= end; the FUO never falls                             inspect
//	one writer per log; a permission is revoked before another one is granted        revoke; the fabric (stage_test.go, simulate)
//	proposal numbers in a log never fall                                             follow, inspect
//	the header of a leader's log has its own number                                  inspect
//	nothing is proposed under a number before a majority has it                      Propose (draining), inspect
//	a candidate chooses from the log ends of a majority, its own included            choose
//	no entry there has a number equal to the candidate's or higher                   choose
//	only voters count; a learner becomes one when all it was sent is decided         decide, admit
//	a decided entry stays in the log until the application has taken it              Next
//	an offset counts as decided if this log has all entries up to its chain value    confirm; believe
//	a log begins at the state that its owner installed                               logStart (floor)
//	a request for permission is not answered again after another replica got it      backgroundDone (opAck)
//	an outcome of an earlier attempt to lead never counts for a later one            logDone
//
// Reasons for some of them:
//
//   - A number that only the leader's own log has may be higher than the number of a later leader
//     that other replicas elected. An entry under it would win against an entry that they have
//     decided. So a leader that takes a new number, to confirm another follower, waits until a
//     majority has the number, even if that follower does not join in the end.
//   - A follower whose log is full is left out of an attempt to lead. If it counted, two followers
//     that are left out in turn could hide a decided entry.
//   - A completion may be lost although the WRITE arrived. So an owner that has meanwhile granted
//     permission to another replica must not repeat its answer: the first one may still be running
//     and continue to write. The owner answers that the request failed, and gets a new one.
//   - A network card may place separate WRITEs in any order. So a commit offset may arrive before
//     its entries, while complete old entries of another leader are still there. The chain value
//     sent with the offset tells them apart. By the same comparison a follower sees that it has
//     everything that a candidate knows to be decided.
//
// Each entry has a chain value over all payloads before it. So the end of a log is adopted without
// holes or not at all.
//
// # Failure detection
//
// The fabric reports at once that a process died. A process that stands still counts as failed
// after 14 heartbeats, or later while processors are overloaded (timeout.go). With
// Config.SuspectAfter, a leader is replaced sooner if a majority suspects it (suspicion.go). A
// leader that cannot reach a majority steps down, also when nothing is proposed.
//
// # Tests
//
// testdata has stories on a simulated fabric: a leader dies, pauses, fails repeatedly or is cut
// off; WRITEs are torn; majorities are lost. paper_test.go (replication plane) and
// paper_background_test.go have a test for each claim of the paper, with its section. rules_test.go
// covers rules that whole runs rarely need, random_test.go and overtaking_test.go random runs, and
// alloc_test.go that a command allocates nothing. With the build tag planted, planted_test.go
// inserts one bug after the other and expects its test to fail. model/ has the rules of permissions
// and prepare in Promela.
package consensus
