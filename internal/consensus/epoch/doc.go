// Package epoch lets the members of a cluster agree on where the cluster continues after a majority
// of them has lost its memory.
//
// Consensus keeps its log in memory. An epoch is a period in which the cluster runs without losing
// that memory. The first epoch begins at position 0. Each later epoch begins at its base, which is
// a position in a journal. Before an epoch begins, a majority of the members has the state at its
// base on disk.
//
// A Member is one member's part in the agreement. It has no clock, socket or file. The host, which
// is the replica around it, calls Tick and Step. After each call the host stores the Record if Save
// says so, and only then sends what Messages returns.
//
// The package uses these terms:
//
//   - A member runs while it runs consensus in an epoch.
//   - A cluster is live while it has a leader and a majority.
//   - A journal counts if it is part of the cluster's history.
//   - The longest journal is the one that belongs to the latest epoch and, among those, has the
//     most entries.
//   - A learner is a member that has to catch up before it votes.
//   - An operator's request is a call of Continue or TakeOver. Exported names call it an order.
//
// # The agreement
//
// The members agree on the base of epoch N as in Paxos, with one instance for each epoch:
//
//  1. A member that finds no live cluster becomes a coordinator, and sends Prepare with a ballot. A
//     member that promises leaves the current epoch for ever. It has stopped consensus in that
//     epoch, so its journal is complete.
//  2. When there are enough promises (see below), the coordinator chooses the base. That is the
//     value accepted under the highest ballot, or else the end of the longest journal. If an
//     operator's request needs members with empty directories for its majority, accepted values are
//     ignored, and a new history begins.
//  3. The coordinator sends Accept. A member that lacks entries up to the base fetches them from
//     another member, and then accepts.
//  4. When a majority has accepted, the epoch begins. Only then does a member set aside its entries
//     after the base. A member that accepted is a voter in its first start in this epoch. In all
//     other cases a member starts as a learner.
//
// The timeouts of these steps adapt to slow disks and links.
//
// # When promises are enough
//
// That depends on which copies of an entry had to exist before it was acknowledged:
//
//	policy    an acknowledged entry was  the promises must include
//	disk      synced by a majority       the journals of any majority
//	one-disk  synced by one replica      the journals of all members
//	memory    applied by the leader      the journals of all members, each with an unbroken end
//
// A journal's end is unbroken if the replica was stopped, if it still runs, or if only its process
// died. It is broken after a power cut. Without enough promises the members wait, and an operator
// may name the member that the cluster continues from (Continue).
//
// Each log entry names the policy of the leader that proposed it. The last entry of the longest
// journal determines which policy applies (policy.go).
//
// Until the first change of members, non-voters take no part, so "member" above means voter
// (seats.go). After a change, non-voters promise too, and the voters are those at the end of the
// longest journal (changes.go).
//
// # A lost directory
//
// A member that loses its directory also loses its promises. To detect that, a directory gets a
// directory number when it first takes part, which is when it promises or finds a live cluster. The
// other members store the highest directory number of each member. An empty directory that only
// waits, because a disk is not mounted, has no number and replaces nothing.
//
// An empty member takes part in an epoch only after a majority of the other members has stored its
// new directory number, and none of them has left the epoch. A coordinator ignores promises from a
// directory that has been replaced. A member may also have promised in vain, because the cluster is
// still live without it. That member rejoins in the same way, with a new number.
//
// A directory may also be replaced by an old copy of itself, which has the same number. The other
// members know how far its journal went (Record.Logs and Record.Stored), and ignore its promises if
// the journal ends earlier. A directory is stale if it is an old copy or has been replaced. A stale
// directory keeps its journal. That journal counts again when the member has joined an epoch, and
// an operator may continue from it.
//
// # Clusters
//
// When all directories are empty, a new cluster begins. It does not begin if a member knows that it
// has run before (Config.Ran), or that a history exists elsewhere (MayFound).
//
// Each cluster has a cluster id (Origin.Founded). Members of different clusters do not work
// together, and neither cluster counts as the later one. A member with a journal stays in its own
// cluster. If a majority of its voters has journals of another cluster, the member fails to start
// (Astray), but a running member is not affected. A member without a journal moves to a cluster
// that is live, or that an operator continues.
//
// # Histories
//
// An operator's request begins a new history of the cluster. Every epoch of a later history is
// later than all epochs of an earlier history. A member of the earlier history joins the later
// history as a learner. But if the earlier history has run after the later one began, both may have
// acknowledged entries. Then the member that is not in a live cluster stops (Astray), and keeps its
// journal.
//
// A takeover is an operator's request that also replaces the voters. Its history wins against every
// history that does not know of the takeover, even a live one (takeover.go). The host can limit
// that by not passing a takeover's messages on (see Claim).
package epoch
