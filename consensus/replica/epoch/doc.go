// Package epoch lets the members of a cluster agree where it continues after a majority of them has
// lost its memory.
//
// Consensus keeps its log in memory. An epoch is one life of this memory. The first epoch begins at
// position 0, and each later one at its base: the position of a journal. Before an epoch begins, a
// majority of the members has the state at its base on disk.
//
// A Member is one member's part in the agreement. It has no clock, socket or file. The host calls
// Tick and Step, stores Record when Save says so, and only then sends what Messages returns.
//
// # The agreement
//
// The base of epoch N is agreed on as in Paxos, with one instance for each epoch:
//
//  1. A member that finds no living cluster sends Prepare with a ballot. Who promises leaves the
//     present epoch for ever: it has stopped consensus there, and its journal is complete.
//  2. When the promises are enough (below), the coordinator chooses the base: the value accepted
//     under the highest ballot, or else the highest position among the promises. If an operator's
//     order needs empty members for its majority, no accepted value binds: a new history begins.
//  3. It sends Accept. A member that lacks entries up to the base gets them from another one.
//     Then it accepts.
//  4. When a majority has accepted, the epoch begins. Only now a member sets aside the entries
//     that it has behind the base. Members that accepted are voters in their first start in this
//     epoch. All others, and all later starts, are learners.
//
// # When promises are enough
//
// It depends on which copies an acknowledgement waited for:
//
//	disk      synced by a majority: the journals of any majority
//	one-disk  synced by one replica: the journals of all members
//	memory    applied by the leader: the journals of all members, each with an unbroken end
//
// The end is unbroken if the replica was stopped, if it still runs, or if only its process ended.
// After a power cut it is not. Otherwise the members wait, and an operator may name the member that
// the cluster continues from (Continue).
//
// The policy is decided in the log: each entry names the policy of the leader that proposed it. The
// last entry of the journal that goes furthest says which one holds (policy.go).
//
// Members without a vote take no part: above, "member" means voter (seats.go). When the
// members have changed, the voters are those at the end of the journal that goes furthest
// (changes.go).
//
// # A lost directory
//
// A member that loses its directory also loses its promises. So a directory gets a number when it
// first takes part: when it promises, or finds a living cluster. The other members keep the highest
// number of each member. An empty directory that only waits, because a disk is not mounted, has no
// number and replaces nothing.
//
// An empty member takes part in an epoch only after a majority of the others has stored its new
// number, and none of these has left the epoch. A coordinator ignores promises of a directory that
// has been replaced. A member whose promise came to nothing, because the cluster lives without it,
// returns in the same way.
//
// A directory may also be replaced by an old copy, which has the same number. The others know how
// far its journal went (Record.Logs and Record.Stored), and ignore its promises if it ends before
// that. A directory that is an old copy, or was replaced, is stale. It keeps its journal, which
// counts again when the member has joined an epoch, and which an operator may continue from.
//
// # Clusters
//
// When all directories are empty, a new cluster begins; but not if a member knows that it ran
// before (Config.Ran), or has heard of a history elsewhere (MayFound). Each cluster has a number
// (Origin.Founded), and members of different clusters do not work together. Neither cluster counts
// as the later one. A member with a journal stays in its own, and only its start fails (Astray) if
// a majority of its voters has the journals of another one. A member without a journal goes over to
// a cluster that lives, or that an operator continues.
//
// # Histories
//
// An operator's order begins a new history of the cluster. Every epoch of a later history is later
// than all epochs of an earlier one. A member of the earlier history learns that, and joins as a
// learner. If the earlier history has run after the later one began, both may have acknowledged
// entries. Then the member that is not in a living cluster stops (Astray), and keeps its journal.
//
// A takeover is an order that also replaces the voters. Its history wins against all that do not
// know of it, whether they live or not (takeover.go).
package epoch
