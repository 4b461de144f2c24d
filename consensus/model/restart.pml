/*
 * This model checks a restart from journals after changes of the voters
 * (internal/consensus/epoch/changes.go), with five replicas. All replicas have the same log
 * (members.pml), and each journal has synced a prefix of it. An entry is the set of voters that
 * applies after it.
 *
 * At any moment, all replicas may lose their memory. Any set of voters and non-voters may then
 * promise to join a new epoch. If the set is large enough, the cluster continues from the longest
 * journal in it.
 *
 * Without ONE_DISK, an entry is released when a majority of the voters has synced it, and a
 * majority must promise. With ONE_DISK, one voter's disk is enough, and all voters must promise.
 * That case also covers the policy memory.
 *
 * Defining one of these names removes one rule:
 *
 *   OWN_JOURNAL       the coordinator counts the voters at the end of its own journal, so removed
 *                     members can begin an epoch
 *   NOT_SETTLED       a change is proposed before a majority has synced the previous change
 *   NEW_DISK_COUNTS   a new voter's disk counts before another disk has the entry that promoted it
 */

#define FIRST    7
#define ENTRIES  4
#define REPLICAS 5
#define BIT(r)         (1 << (r))
#define IN(s, r)       (((s) >> (r)) & 1)
#define SIZE(s)        (IN(s, 0) + IN(s, 1) + IN(s, 2) + IN(s, 3) + IN(s, 4))
#define MAJORITY(s, v) (2 * SIZE((s) & (v)) > SIZE(v))
#define HAVE(i)        ((synced[0] >= (i)) | (synced[1] >= (i)) << 1 | (synced[2] >= (i)) << 2 | (synced[3] >= (i)) << 3 | (synced[4] >= (i)) << 4)

byte voters[ENTRIES + 1]; /* the voters after each number of entries */
byte decided, changed;    /* indexes of the last entry and of the last change */
byte promoted;            /* the set of members that this change made voters */
byte synced[REPLICAS];
byte released;

#define NOW voters[decided]

#ifdef NEW_DISK_COUNTS
#define TRUSTED NOW
#else
#define TRUSTED (released < changed -> NOW & ~promoted : NOW)
#endif

#ifdef ONE_DISK
#define DURABLE(i)   ((HAVE(i) & TRUSTED) != 0)
#define ENOUGH(s, v) (((v) & ~(s)) == 0)
#else
#define DURABLE(i)   MAJORITY(HAVE(i), NOW)
#define ENOUGH(s, v) MAJORITY(s, v)
#endif

#ifdef NOT_SETTLED
#define SETTLED true
#else
#define SETTLED MAJORITY(HAVE(changed), NOW)
#endif

hidden byte promises, r, base, counted, first;

/* restart checks every set of promises that is large enough. Each must have all released
 * entries. The voters that these sets count must differ by at most one member, so that their
 * majorities overlap and only one epoch begins. */
inline restart() {
	first = 0;
	for (promises : 1 .. 31) {
		base = 0; counted = 0;
		for (r : 0 .. REPLICAS - 1) {
			if
			:: IN(promises, r) -> base = (synced[r] > base -> synced[r] : base); counted = (counted == 0 -> voters[synced[r]] : counted)
			:: else
			fi
		}
#ifndef OWN_JOURNAL
		counted = voters[base];
#endif
		if
		:: ENOUGH(promises, counted) ->
			assert(base >= released);
			first = (first == 0 -> counted : first);
			assert(SIZE(first ^ counted) <= 1);
#ifdef SEEN
			assert(SIZE(counted ^ FIRST) < 4) /* two members have joined, and two have left */
#endif
		:: else
		fi
	}
	skip
}

/* NEXT is the member that the next change adds or removes. Replicas 3 and 4 join, and then 0 and
 * 1 leave. With IN_TURNS, removals and additions alternate, beginning with a removal. */
#ifdef IN_TURNS
#define NEXT (IN(NOW, 0) -> 1 : (!IN(NOW, 3) -> 8 : (IN(NOW, 1) -> 2 : 16)))
#else
#define NEXT (!IN(NOW, 3) -> 8 : (!IN(NOW, 4) -> 16 : (IN(NOW, 0) -> 1 : 2)))
#endif

#define SYNC(p) :: d_step { synced[p] < decided; synced[p]++ }

active proctype Cluster() {
	voters[0] = FIRST;
	do
	:: d_step { decided < ENTRIES; voters[decided + 1] = NOW; decided++ }
	:: d_step { decided < ENTRIES && SETTLED; promoted = NEXT & ~NOW; voters[decided + 1] = NOW ^ NEXT; decided++; changed = decided }
	SYNC(0) SYNC(1) SYNC(2) SYNC(3) SYNC(4)
	:: d_step { released < decided && DURABLE(released + 1); released++ }
	:: d_step { !DURABLE(released + 1); restart() } /* releasing more only makes the check stricter, so release first */
	od
}
