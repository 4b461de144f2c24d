/*
 * This model checks when a candidate may lead on the descriptions in its grants alone (grant.go).
 * A voter may restart, forget its grant, and be admitted again by the old leader, while the
 * candidate still counts that grant. This needs a majority without the voter and the candidate, so
 * the three replicas of mu.pml cannot show it.
 *
 * At the start, replica 0 leads all others. Replicas 0 and 1 may each stand for election once.
 * One of the other replicas restarts, and no candidate ever notices that. There is one slot.
 *
 * Replica 0 counts the first VOTERS0 replicas as voters, and replica 1 the first VOTERS1. The two
 * differ by one while only one of them knows of a change of members.
 *
 * Defining this name removes one rule:
 *
 *   STALE_GRANT   a candidate uses descriptions although it needs more than one grant
 */

#ifndef VOTERS0
#define VOTERS0 5
#endif
#ifndef VOTERS1
#define VOTERS1 VOTERS0
#endif

#define REPLICAS    5
#define NOBODY      5
#define BIT(r)      (1 << (r))
#define IN(s, r)    (((s) >> (r)) & 1)
#define SIZE(s)     (IN(s, 0) + IN(s, 1) + IN(s, 2) + IN(s, 3) + IN(s, 4))
#define MAX(a, b)   ((a) > (b) -> (a) : (b))
#define VOTERS      (l == 0 -> VOTERS0 : VOTERS1)
#define MAJORITY    (VOTERS / 2 + 1)
#define ABOVE(n)    (2 * ((n) / 2 + 1) + l)

#define OTHERS(step) :: step(1 - l) :: step(2) :: step(3) :: step(4)

#ifdef STALE_GRANT
#define USES_DESCRIPTIONS true
#else
#define USES_DESCRIPTIONS (MAJORITY <= 2)
#endif

byte minProposal[REPLICAS] = 2;
byte number[REPLICAS];       /* proposal number of the entry, or 0 if the slot is empty */
byte value[REPLICAS];
byte holder[REPLICAS];       /* the replica that may write the log */
byte learner = NOBODY;       /* the replica that has restarted, until it is admitted */
byte decided, decidedUnder;  /* the committed value, and the number under which it was committed */

mtype = { ASK, KNOW, PREPARE, LEAD, ADMIT, FOLLOW };

/* A leader or candidate that has granted its own log takes no further step of its attempt. */
#define IS(what)  (holder[l] == l && phase == what)
#define HOLDS(p)  (IN(counted, p) && holder[p] == l)
#define VISITS(p) (HOLDS(p) && !IN(done, p))

/* A later leader adopts the entry with the highest number. So no entry with another value may have
 * a higher number than the committed entry. */
#define KEEPS(r) (number[r] <= decidedUnder || value[r] == decided)
#define KEPT     assert(decided == 0 || KEEPS(0) && KEEPS(1) && KEEPS(2) && KEEPS(3) && KEEPS(4))

inline begin(next) { phase = next; done = BIT(l) }

/* grant lets a voter grant permission, promise the offer, and describe its log. */
inline grant(p) {
	d_step {
		IS(ASK) && p < VOTERS && p != learner && !IN(counted, p) && SIZE(counted) < MAJORITY;
		holder[p] = l;
		minProposal[p] = MAX(minProposal[p], mine);
		prepared = prepared && minProposal[p] == mine && (value[p] == 0 || value[p] == value[l]);
		counted = counted | BIT(p)
	}
}

/* know READs the status and the log header of p. */
inline know(p) {
	d_step { IS(KNOW) && VISITS(p); mine = MAX(mine, minProposal[p]); done = done | BIT(p) }
}

/* prepare WRITEs the proposal number to p, and READs its tail. */
inline prepare(p) {
	d_step {
		IS(PREPARE) && VISITS(p);
		minProposal[p] = mine;
		if
		:: number[p] > best -> best = number[p]; bestValue = value[p]
		:: else
		fi;
		done = done | BIT(p)
	}
}

/* lead adopts the best entry, if there is one. */
inline lead() {
	minProposal[l] = mine;
	value[l] = bestValue;
	number[l] = (bestValue != 0 -> mine : 0);
	best = 0; bestValue = 0; prepared = false;
	KEPT;
	begin(LEAD)
}

inline write(p) {
	d_step {
		IS(LEAD) && VISITS(p) && value[l] != 0 && !committed;
		number[p] = mine;
		value[p] = value[l];
		done = done | BIT(p)
	}
}

/* place WRITEs to p the new proposal number that an admission needs. */
inline place(p) {
	d_step { IS(ADMIT) && VISITS(p); minProposal[p] = mine; done = done | BIT(p) }
}

proctype Replica(byte l; byte tries; mtype phase; byte counted) {
	byte done = BIT(l); /* those of the counted voters that have completed the phase's step */
	byte mine = 2;      /* the offer, or the proposal number */
	byte best, bestValue;
	bool prepared, committed;

	do
	:: d_step { /* stand */
		tries > 0;
		tries--;
		holder[l] = l;
		mine = ABOVE(MAX(mine, minProposal[l]));
		counted = BIT(l); prepared = true; committed = false;
		best = number[l]; bestValue = value[l];
		begin(ASK)
	   }
	OTHERS(grant)
	:: d_step { IS(ASK) && SIZE(counted) == MAJORITY && prepared && USES_DESCRIPTIONS; lead() }
	:: d_step { IS(ASK) && SIZE(counted) == MAJORITY; prepared = false; begin(KNOW) }
	OTHERS(know)
	:: d_step {
		IS(KNOW) && done == counted;
		mine = ABOVE(mine);
		minProposal[l] = mine;
		begin(PREPARE)
	   }
	OTHERS(prepare)
	:: d_step { IS(PREPARE) && done == counted; lead() }
	:: d_step { IS(LEAD) && value[l] == 0; number[l] = mine; value[l] = mine; KEPT } /* propose */
	OTHERS(write)
	:: d_step { /* commit */
		IS(LEAD) && SIZE(done) >= MAJORITY;
		assert(decided == 0 || decided == value[l]);
#ifdef SEEN
		assert(l == 0 || decided == 0); /* the candidate commits after the old leader */
#endif
		decidedUnder = (decided == 0 -> mine : decidedUnder);
		decided = value[l];
		KEPT;
		committed = true;
		begin(LEAD)
	   }
	:: d_step { /* the learner grants permission, and the leader takes a new number */
		IS(LEAD) && learner < VOTERS && (value[l] == 0 || committed);
		holder[learner] = l;
		counted = counted & ~BIT(learner);
		mine = ABOVE(mine);
		minProposal[l] = mine;
		begin(ADMIT)
	   }
	OTHERS(place)
	:: d_step { /* admit */
		IS(ADMIT) && SIZE(done) >= MAJORITY && learner != NOBODY && holder[learner] == l;
		minProposal[learner] = mine; number[learner] = number[l]; value[learner] = value[l];
		counted = counted | BIT(learner);
		learner = NOBODY;
		begin(LEAD)
	   }
	od
}

/* NEWEST is the voter that only one of the two leaders counts. */
#define NEWEST ((VOTERS0 + VOTERS1) / 2)

inline restart(r) {
	d_step { learner = r; holder[r] = NOBODY; minProposal[r] = 0; number[r] = 0; value[r] = 0 }
}

init {
	atomic {
		run Replica(0, 1, LEAD, BIT(VOTERS0) - 1);
		run Replica(1, 1, FOLLOW, 0)
	};
	/* The replicas from 2 on are symmetric, except for the newest voter. */
	if
	:: restart(2)
#if VOTERS0 != VOTERS1
	:: restart(NEWEST)
#endif
	fi
}
