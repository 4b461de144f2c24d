/*
 * This model checks which followers' tails (uncommitted entries) a new leader must read. It has
 * five replicas, because the fault needs two followers that are left out one after the other, and
 * three replicas would then have no majority. There is one slot, so each log has at most one entry.
 *
 * At the start, leader 0 has written an entry into its own log only. Replicas 0 and 1 try to lead,
 * at most TRIES0 and TRIES1 times. Replicas 2, 3 and 4 only grant permission. A crash is a replica
 * that takes no further step. A candidate may leave out any follower before it has read that
 * follower's tail. In the code, that happens if the follower is slow, or if its application lags so
 * that its log has no room.
 *
 * A log cannot change while the candidate has its permission, and the candidate's WRITEs fail after
 * it has lost the permission. So reading the headers of all granting replicas is one step here.
 * Writing the proposal number to a follower and reading its tail is also one step. mu.pml has these
 * as separate steps.
 *
 * Defining one of these names removes one rule:
 *
 *   LEFT_OUT_COUNTS   a follower that was left out still counts when the next one is left out
 *   FEWER             a candidate begins with one replica less than a majority
 */

#ifndef TRIES0
#define TRIES0 2
#endif
#ifndef TRIES1
#define TRIES1 1
#endif

#define REPLICAS 5
#define MAJORITY 3
#define NOBODY   5
#define BIT(r)   (1 << (r))
#define IN(s, r) (((s) >> (r)) & 1)
#define SIZE(s)  (IN(s, 0) + IN(s, 1) + IN(s, 2) + IN(s, 3) + IN(s, 4))

byte minProposal[REPLICAS];
byte number[REPLICAS]; /* proposal number of the entry, or 0 if the slot is empty */
byte value[REPLICAS];
byte holder[REPLICAS]; /* the replica that may write the log */
byte asks[2];          /* the set of replicas that each candidate has asked */
byte has[2];           /* the set of replicas that have granted its current attempt */
byte decided;

#define LET_IN(r, x) IN(asks[x], r); asks[x] = asks[x] & ~BIT(r); has[x] = has[x] | BIT(r); holder[r] = x
/* A leader or candidate that grants its own log steps down. */
#define GIVE_WAY :: d_step { LET_IN(l, 1 - l); asks[l] = 0; has[l] = 0; clear() } -> goto follow

inline clear() { confirmed = 0; todo = 0; left = 0; acked = 0; mine = 0; best = 0; bestValue = 0 }

inline look_at(r) {
	if
	:: number[r] > best -> best = number[r]; bestValue = value[r]
	:: else
	fi
}

inline stand() {
	d_step {
		tries > 0;
		tries--;
		attempt++;
		holder[l] = l;
		asks[l] = 31 & ~BIT(l);
		has[l] = BIT(l);
		clear()
	}
}

#ifdef FEWER
#define ENOUGH (MAJORITY - 1)
#else
#define ENOUGH MAJORITY
#endif

/* begin confirms the replicas that have granted permission so far, and takes a proposal number
 * above all of theirs. */
inline begin() {
	d_step {
		SIZE(has[l]) >= ENOUGH;
		confirmed = has[l];
		asks[l] = 0; /* mu.pml models the followers that grant permission later */
		todo = confirmed & ~BIT(l);
		mine = 0;
		r = 0;
		do
		:: r < REPLICAS ->
			if
			:: IN(confirmed, r) && minProposal[r] > mine -> mine = minProposal[r]
			:: else
			fi;
			r++
		:: else -> break
		od;
		r = 0;
		mine = 2 * (mine / 2 + 1) + l;
		minProposal[l] = mine;
		look_at(l)
	}
}

#ifdef LEFT_OUT_COUNTS
#define COUNTED (confirmed | left)
#else
#define COUNTED confirmed
#endif

/* Replicas 2, 3 and 4 are symmetric. So if replica 1 has only one attempt, it is enough to check
 * one order in which it visits them. */
#define IN_TURN(p) (l == 0 || TRIES1 > 1 || (p) < 2 || (todo & 28 & (BIT(p) - 1)) == 0)

#define LEAVE_OUT(p) :: d_step { IN(todo, p) && IN_TURN(p) && SIZE(COUNTED & ~BIT(p)) >= MAJORITY; \
	todo = todo & ~BIT(p); confirmed = confirmed & ~BIT(p); KEEP_LEFT(p) }
#ifdef LEFT_OUT_COUNTS
#define KEEP_LEFT(p) left = left | BIT(p)
#else
#define KEEP_LEFT(p) skip
#endif

#define PREPARE(p) :: d_step { IN(todo, p) && IN_TURN(p) && holder[p] == l; todo = todo & ~BIT(p); assert(mine >= minProposal[p]); minProposal[p] = mine; look_at(p) }
#define WRITE(p)   :: d_step { IN(confirmed & ~acked, p) && holder[p] == l; number[p] = mine; value[p] = value[l]; acked = acked | BIT(p) }

proctype Passive(byte l) {
	do
	:: d_step { LET_IN(l, 0) }
	:: d_step { LET_IN(l, 1) }
	od
}

proctype Replica(byte l; byte tries; byte attempt) {
	byte confirmed, todo, left, acked; /* sets */
	byte mine, best, bestValue;
	byte r;

follow:
	do
	:: d_step { LET_IN(l, 1 - l) }
	:: stand() -> break
	od;

ask:
	do
	:: begin() -> break
	GIVE_WAY
	od;

	do
	LEAVE_OUT(1 - l)
	LEAVE_OUT(2)
	LEAVE_OUT(3)
	LEAVE_OUT(4)
	PREPARE(1 - l)
	PREPARE(2)
	PREPARE(3)
	PREPARE(4)
	:: d_step { /* choose: adopt the best entry, or propose a new one if there is none */
		todo == 0;
		number[l] = mine;
		value[l] = (best > 0 -> bestValue : 2 * attempt + l + 1);
		acked = BIT(l); best = 0; bestValue = 0
	   } -> break
	GIVE_WAY
	:: stand() -> goto ask
	od;

	do
	WRITE(1 - l)
	WRITE(2)
	WRITE(3)
	WRITE(4)
	:: d_step { /* decide: commit the entry, which ends this leader's work */
		SIZE(acked) >= MAJORITY;
		assert(decided == 0 || decided == value[l]);
#ifdef SEEN
		assert(decided == 0 || l == 1); /* the second leader commits too */
#endif
		decided = value[l]
	   } -> break
	GIVE_WAY
	:: stand() -> goto ask
	od;

	do
	GIVE_WAY
	:: stand() -> goto ask
	od
}

init {
	atomic {
		holder[0] = 0; holder[1] = 0; holder[2] = 0; holder[3] = 0; holder[4] = 0;
		minProposal[0] = 2; minProposal[1] = 2; minProposal[2] = 2; minProposal[3] = 2; minProposal[4] = 2;
		number[0] = 2; value[0] = 1;
		run Replica(0, TRIES0, 0);
		run Replica(1, TRIES1, 0);
		run Passive(2);
		run Passive(3);
		run Passive(4)
	}
}
