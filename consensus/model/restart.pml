/*
 * A restart from journals after changes of the voters (consensus/replica/epoch/changes.go), with five replicas. The log is the
 * same everywhere (members.pml); each replica's journal has synced a beginning of it. At any moment all may lose their memory,
 * and any set of replicas, with or without a vote, may promise. If the set is enough, the cluster continues from its longest
 * journal. An entry is the set of voters that holds behind it.
 *
 * Without ONE_DISK, an entry is released when a majority of the voters has synced it, and a majority has to promise. With
 * ONE_DISK one voter's disk is enough, and all voters have to promise; that also stands for the policy memory.
 *
 *   OWN_JOURNAL       the coordinator counts the voters at the end of its own journal, so removed members begin an epoch
 *   NOT_SETTLED       a change is proposed before a majority has synced the last one
 *   NEW_DISK_COUNTS   the disk of a new voter counts before another disk has its seat
 */

#define FIRST    7
#define ENTRIES  4
#define REPLICAS 5
#define BIT(r)         (1 << (r))
#define IN(s, r)       (((s) >> (r)) & 1)
#define SIZE(s)        (IN(s, 0) + IN(s, 1) + IN(s, 2) + IN(s, 3) + IN(s, 4))
#define MAJORITY(s, v) (2 * SIZE((s) & (v)) > SIZE(v))
#define HAVE(i)        ((synced[0] >= (i)) | (synced[1] >= (i)) << 1 | (synced[2] >= (i)) << 2 | (synced[3] >= (i)) << 3 | (synced[4] >= (i)) << 4)

byte voters[ENTRIES + 1]; /* behind so many entries */
byte decided, changed;    /* the last entry, and the last change */
byte promoted;            /* a set: who got a seat by that change */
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

/* Every set of promises that is enough has all that was released. All such sets count voters that differ by one seat at most,
 * so the majorities that accept a base overlap, and one epoch begins. */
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
			assert(SIZE(counted ^ FIRST) < 4) /* two have joined, and two have left */
#endif
		:: else
		fi
	}
	skip
}

/* The seat that changes next: 3 and 4 join, then 0 and 1 leave; or in turns, beginning with one that leaves. */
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
	:: d_step { !DURABLE(released + 1); restart() } /* more that is released only asks for more */
	od
}
