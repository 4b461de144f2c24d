/*
 * This model checks changes of the voters (consensus/members.go), with five replicas. mu.pml shows
 * that permissions and proposal numbers make a correct prepare phase. So here that phase is one
 * step, with any majority. At most one entry is in flight. A replica has the entries that it knows
 * to be committed, and at most one more entry, its tail. A crash is a replica that takes no further
 * step.
 *
 * An entry has the set of voters that applies after it, and a tag that tells the entries of two
 * leaders apart. Replica 0 leads at first, and replicas 0 and 1 may become candidates. The members
 * in TOGGLED may be promoted and demoted. A leader needs no entry of its own before a change.
 *
 * Defining one of these names removes one rule:
 *
 *   WHEN_WRITTEN   a change applies at a replica as soon as it is in the replica's log
 *   OLD_MAJORITY   a candidate that copies or adopts changes continues with its old voters
 *   WHEN_APPLIED   a change applies only when the application has got it, which may never happen
 *   NOT_ADMITTED   a member becomes a voter before it is admitted
 *   MOVED_VOTER    a voter moves without giving up its vote: replica 4 is replica 2 at a new
 *                  address, and both processes run
 *   EARLY_CHANGE   with EARLY: a change is committed early too
 *
 * With EARLY, a follower may commit an entry before its leader does, while two voters are a
 * majority (early.pml).
 */

#ifndef FIRST
#define FIRST 7 /* the voters at the beginning, one bit each */
#endif
#ifndef TOGGLED
#define TOGGLED 24
#endif
#ifndef SLOTS
#define SLOTS 3
#endif
#ifndef ELECTIONS
#define ELECTIONS 1
#endif

#define REPLICAS 5
#define BIT(r)         (1 << (r))
#define IN(s, r)       (((s) >> (r)) & 1)
#define SIZE(s)        (IN(s, 0) + IN(s, 1) + IN(s, 2) + IN(s, 3) + IN(s, 4))
#define MAJORITY(s, v) (2 * SIZE((s) & (v)) > SIZE(v))
#define VOTERS(entry)  ((entry) & 31)
#define AFTER(slots)   VOTERS(decided[slots])

byte decided[SLOTS + 1]; /* the committed entries from index 1, or 0; decided[0] is FIRST */
byte fuo[REPLICAS];      /* number of entries that the replica knows to be committed */
byte tail[REPLICAS];     /* the uncommitted entry, or 0 */
byte number[REPLICAS];   /* proposal number of the tail */
byte promised[REPLICAS];
byte admitted = FIRST;
byte numbers = 1;

/* These arrays are for replicas 0 and 1. */
byte leads[2]; /* the leader's proposal number, or 0 if the replica does not lead */
byte acked[2]; /* the set of replicas that have the leader's tail */
byte seats[2]; /* the voters that the leader counts, with OLD_MAJORITY or WHEN_APPLIED */

#if defined(WHEN_WRITTEN)
#define SEATS(l) (tail[l] != 0 -> VOTERS(tail[l]) : AFTER(fuo[l]))
#elif defined(OLD_MAJORITY) || defined(WHEN_APPLIED)
#define SEATS(l) seats[l]
#else
#define SEATS(l) AFTER(fuo[l])
#endif

hidden byte r, top, best, value, counted;

/* stand is a whole attempt to lead, with the permissions of the replicas in quorum. */
inline stand(quorum) {
	numbers++;
	counted = SEATS(l);
	top = 0; best = 0; value = 0;
	for (r : 0 .. REPLICAS - 1) {
		if
		:: IN(quorum, r) -> promised[r] = numbers; top = (fuo[r] > top -> fuo[r] : top)
		:: else
		fi
	}
	for (r : 0 .. REPLICAS - 1) {
		if
		:: IN(quorum, r) && fuo[r] == top && tail[r] != 0 && number[r] > best -> best = number[r]; value = tail[r]
		:: else
		fi
	}
	leads[l] = numbers;
#if !defined(OLD_MAJORITY) && !defined(WHEN_APPLIED) && !defined(WHEN_WRITTEN)
	for (r : fuo[l] + 1 .. top) {
		if
		:: AFTER(r) != counted -> leads[l] = 0 /* the candidate has copied a change, and must stand again */
		:: else
		fi
	}
#endif
	if
	:: leads[l] != 0 -> tail[l] = value; number[l] = (value != 0 -> numbers : 0)
	:: else -> tail[l] = 0; number[l] = 0
	fi;
	fuo[l] = top;
	acked[l] = (tail[l] != 0 -> BIT(l) : 0)
}

#define LEADS    (leads[l] != 0 && promised[l] == leads[l])
#define IDLE     (LEADS && tail[l] == 0 && fuo[l] < SLOTS)
#define PROPOSE(voters) tail[l] = (voters) | 32 * leads[l]; number[l] = leads[l]; acked[l] = BIT(l)

/* A deposed leader may not know it, and still writes to voters that have promised nothing higher. */
#define WRITE(p) :: d_step { LEADS && tail[l] != 0 && IN(SEATS(l) & ~acked[l], p) && promised[p] <= leads[l] && fuo[p] <= fuo[l]; \
	promised[p] = leads[l]; fuo[p] = fuo[l]; tail[p] = tail[l]; number[p] = leads[l]; acked[l] = acked[l] | BIT(p) }

/* TELL lets p commit the leader's tail, which p has. A voter that learns of its own removal stops.
 * The leader may not know of the commit yet, so the other voters must be able to commit it again. */
#ifdef EARLY_CHANGE
#define ORDINARY true
#else
#define ORDINARY (VOTERS(tail[l]) == SEATS(l))
#endif
#ifdef EARLY
#define TELL(p) :: d_step { LEADS && p != l && IN(acked[l] & admitted, p) && promised[p] == leads[l] && fuo[p] == fuo[l] && \
	MAJORITY(BIT(l) | BIT(p), SEATS(l)) && ORDINARY; \
	assert(IN(VOTERS(tail[p]), p) || MAJORITY(31 - BIT(p), SEATS(l))); \
	fuo[p]++; \
	assert(decided[fuo[p]] == 0 || decided[fuo[p]] == tail[p]); \
	decided[fuo[p]] = tail[p]; tail[p] = 0; number[p] = 0 }
#else
#define TELL(p)
#endif

/* mu.pml models admission. Here it is part of the proposal. */
#ifdef NOT_ADMITTED
#define ADMIT(p) skip
#else
#define ADMIT(p) admitted = admitted | BIT(p)
#endif

#define TOGGLE(p) :: d_step { IDLE && IN(TOGGLED, p) && p != l; ADMIT(p); PROPOSE(SEATS(l) ^ BIT(p)) }

proctype Replica(byte l) {
	byte quorum;
	do
	:: atomic {
		numbers <= ELECTIONS && IN(SEATS(l) & admitted, l);
		select (quorum : 1 .. 31);
		d_step {
			if
			:: IN(quorum, l) && (quorum & ~(SEATS(l) & admitted)) == 0 && MAJORITY(quorum, SEATS(l)) -> stand(quorum)
			:: else
			fi;
			quorum = 0
		}
	   }
	:: d_step { IDLE; PROPOSE(SEATS(l)) }
	TOGGLE(0) TOGGLE(1) TOGGLE(2) TOGGLE(3) TOGGLE(4)
#ifdef MOVED_VOTER
	:: d_step { IDLE && IN(SEATS(l), 2); ADMIT(4); PROPOSE(SEATS(l) ^ BIT(2) ^ BIT(4)) }
#endif
	WRITE(0) WRITE(1) WRITE(2) WRITE(3) WRITE(4)
	TELL(0) TELL(1) TELL(2) TELL(3) TELL(4)
	:: d_step { /* decide */
		LEADS && tail[l] != 0 && MAJORITY(acked[l] & admitted, SEATS(l));
		fuo[l]++;
		assert(decided[fuo[l]] == 0 || decided[fuo[l]] == tail[l]); /* AGREEMENT */
		assert(MAJORITY(admitted, VOTERS(tail[l])));                /* the admitted voters can still elect a leader */
#ifdef SEEN
		assert(!(l == 1 && fuo[l] == SLOTS && SIZE(AFTER(SLOTS - 1) ^ FIRST) == 2)); /* a second leader commits after two changes */
#endif
		decided[fuo[l]] = tail[l];
#ifdef OLD_MAJORITY
		seats[l] = (leads[l] == 1 -> VOTERS(tail[l]) : seats[l]);
#endif
		tail[l] = 0; number[l] = 0; acked[l] = 0;
		leads[l] = (IN(SEATS(l), l) -> leads[l] : 0)
	   }
#ifdef WHEN_APPLIED
	:: d_step { seats[l] != AFTER(fuo[l]); seats[l] = AFTER(fuo[l]) }
#endif
	od
}

init {
	atomic {
		decided[0] = FIRST; seats[0] = FIRST; seats[1] = FIRST;
		leads[0] = 1; promised[0] = 1;
		run Replica(0);
		run Replica(1)
	}
}
