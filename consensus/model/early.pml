/*
 * This model checks the early commit (consensus/early.go): the leader WRITEs the commit offset
 * right behind an entry, before it knows that the entry has arrived. mu.pml has the same rule
 * with the steps of an election. Here an election is one step, with any majority, and the log has
 * one slot. That leaves room for what mu.pml lacks:
 *
 *   - Every voter may lead, and any one replica may restart without its memory.
 *   - WRITEs stay in flight after their leader has stepped down or died.
 *   - The commit offset stays in a log's header, and counts whenever the log matches its chain.
 *   - Two leaders may propose the same payload, which has the same chain.
 *
 * A follower that joins later is a new election here, because the leader takes a new number for it.
 *
 * Defining one of these names removes one rule, and an assertion must then fail:
 *
 *   ANY_MAJORITY   with VOTERS=5: the leader commits early although two logs are no majority
 *   ANY_FOLLOWER   with REPLICAS=4: a non-voter gets the early commit offset too
 *   ANY_ORDER      the commit offset may arrive before its entry, or without it
 *   READ_AT_ONCE   a read at the leader does not wait for the entries that it has committed early
 */

#ifndef VOTERS
#define VOTERS 3
#endif
#ifndef REPLICAS
#define REPLICAS VOTERS /* the replicas after the voters are non-voters */
#endif
#ifndef ELECTIONS
#define ELECTIONS 4
#endif

#define BIT(r)      (1 << (r))
#define IN(s, r)    (((s) >> (r)) & 1)
#define SIZE(s)     (IN(s, 0) + IN(s, 1) + IN(s, 2) + IN(s, 3) + IN(s, 4))
#define SEATS       (BIT(VOTERS) - 1)
#define MAJORITY(s) (2 * SIZE((s) & admitted) > VOTERS)

byte promised[REPLICAS]; /* the number of the leader that may write the log */
byte number[REPLICAS];   /* the proposal number of the entry, or 0 if the slot is empty */
byte value[REPLICAS];    /* the entry's payload, 1 or 2 */
byte word[REPLICAS];     /* the payload whose chain is behind the commit offset in the header, or 0 */
bool knows[REPLICAS];    /* the replica regards its entry as committed */

/* These WRITEs are in flight to each log. They are those of the leader in promised, because the
 * WRITEs of all other leaders fail. */
byte entryFlies[REPLICAS];
byte wordFlies[REPLICAS];

byte leads[REPLICAS];    /* the leader's proposal number, or 0 if the replica does not lead */
byte posted[REPLICAS];   /* the followers to which the leader has posted its entry */
byte acked[REPLICAS];    /* the replicas that have the leader's entry */
bool adopted[REPLICAS];  /* the leader's entry is from a tail */
bool early[REPLICAS];    /* the leader has posted an early commit offset */

byte admitted = SEATS;   /* the voters that have not lost their memory, or were admitted again */
bool lost;
byte numbers;
byte decided;            /* the payload that was first regarded as committed; only assertions read it */

hidden byte r, best, found, known;

#ifndef SEEN
#define SEEN 0
#endif
#define AHEAD    1 /* a follower knows of a commit before its leader does */
#define ORPHANED 2 /* an early commit offset arrives after its leader has stopped leading */
#define SEE(what, when) assert(SEEN != (what) || !(when))

inline commit(p) {
	assert(decided == 0 || decided == value[p]); /* AGREEMENT */
	decided = value[p];
	knows[p] = true
}

inline step_down(p) {
	leads[p] = 0; posted[p] = 0; acked[p] = 0; adopted[p] = false; early[p] = false
}

#define MATCHES(p) (!knows[p] && word[p] != 0 && word[p] == value[p])

/* stand is a whole attempt to lead, with the permissions of the replicas in quorum. Learners and
 * non-voters may be among them, but their logs are not read. */
inline stand() {
	numbers++;
	best = 0; found = 0; known = 0;
	for (r : 0 .. REPLICAS - 1) {
		if
		:: IN(quorum, r) ->
			step_down(r);
			promised[r] = numbers; entryFlies[r] = 0; wordFlies[r] = 0;
			if
			:: MATCHES(r) -> commit(r) /* the owner scans its log before it grants permission */
			:: else
			fi;
			if
			:: IN(admitted, r) && knows[r] -> known = value[r]
			:: IN(admitted, r) && !knows[r] && number[r] > best -> best = number[r]; found = value[r]
			:: else
			fi
		:: else
		fi
	}
	for (r : 0 .. REPLICAS - 1) {
		if
		:: IN(quorum, r) && known != 0 -> value[r] = known; number[r] = numbers; commit(r)
		:: else
		fi;
		if
		:: IN(quorum, r) && r != l -> word[r] = known /* a leader never writes its own commit offset */
		:: else
		fi
	}
	leads[l] = numbers;
	if
	:: known == 0 && found != 0 -> value[l] = found; number[l] = numbers; acked[l] = BIT(l); adopted[l] = true
	:: else -> admitted = admitted | quorum & SEATS /* nothing is in flight, so learners are admitted */
	fi
}

#ifdef ANY_MAJORITY
#define TWO_SUFFICE true
#else
#define TWO_SUFFICE (VOTERS <= 3)
#endif
#ifdef ANY_FOLLOWER
#define COUNTED(p) true
#else
#define COUNTED(p) IN(admitted, p)
#endif
#ifdef ANY_ORDER
#define IN_ORDER true
#else
#define IN_ORDER (entryFlies[l] == 0)
#endif
#if defined(ONLY_AGREEMENT) /* without reads, a removed rule must break agreement itself */
#define MAY_READ false
#elif defined(READ_AT_ONCE)
#define MAY_READ true
#else
#define MAY_READ (!early[l] || knows[l])
#endif

#define FOLLOWS(p) (p < REPLICAS && p != l && leads[l] != 0 && promised[p] == leads[l])

/* SEND posts the entry. EARLY posts the commit offset behind it, at once or in a later Poll. */
#define SEND(p) :: d_step { FOLLOWS(p) && IN(acked[l], l) && !IN(posted[l], p); \
	posted[l] = posted[l] | BIT(p); entryFlies[p] = value[l] }
#define EARLY(p) :: d_step { FOLLOWS(p) && IN(posted[l], p) && !knows[l] && TWO_SUFFICE && COUNTED(p); \
	early[l] = true; wordFlies[p] = value[l] }

/* READ is a read at a leader of three that has adopted nothing, and that p has just reconfirmed. */
#define READ(p) :: d_step { FOLLOWS(p) && VOTERS == 3 && IN(admitted, p) && !adopted[l] && MAY_READ; \
	assert(knows[l] || decided == 0) } /* FRESH */

proctype Replica(byte l) {
	byte quorum;
	do
	:: atomic {
		numbers < ELECTIONS && IN(admitted, l);
		select (quorum : 1 .. BIT(REPLICAS) - 1);
		d_step {
			if
			:: IN(quorum, l) && MAJORITY(quorum) -> stand()
			:: else
			fi;
			quorum = 0
		}
	   }
	:: d_step { leads[l] != 0 && number[l] == 0; value[l] = 1; number[l] = leads[l]; acked[l] = BIT(l) }
	:: d_step { leads[l] != 0 && number[l] == 0; value[l] = 2; number[l] = leads[l]; acked[l] = BIT(l) }
	SEND(0) SEND(1) SEND(2) SEND(3) SEND(4)
	EARLY(0) EARLY(1) EARLY(2) EARLY(3) EARLY(4)
	READ(0) READ(1) READ(2)
	:: d_step { leads[l] != 0 && !knows[l] && MAJORITY(acked[l]); commit(l) }
	:: d_step { leads[l] != 0; step_down(l) }
	:: d_step { /* the entry arrives, and its leader may see the completion at any later time */
		entryFlies[l] != 0;
		assert(!knows[l] || value[l] == entryFlies[l]); /* FIXED */
		for (r : 0 .. REPLICAS - 1) {
			acked[r] = (leads[r] == promised[l] -> acked[r] | BIT(l) : acked[r])
		}
		value[l] = entryFlies[l]; number[l] = promised[l]; entryFlies[l] = 0
	   }
	:: d_step { /* the commit offset arrives */
		wordFlies[l] != 0 && IN_ORDER;
		SEE(ORPHANED, leads[0] == 0 && leads[1] == 0 && leads[2] == 0);
		word[l] = wordFlies[l]; wordFlies[l] = 0
	   }
	:: d_step { /* a follower finds the commit offset */
		leads[l] == 0 && MATCHES(l);
		SEE(AHEAD, decided == 0 && leads[0] == promised[l]);
		commit(l)
	   }
	:: d_step { /* the replica restarts without its memory; the WRITEs that it has posted may still arrive */
		!lost;
		lost = true; admitted = admitted & ~BIT(l);
		step_down(l);
		promised[l] = 0; number[l] = 0; value[l] = 0; word[l] = 0; knows[l] = false;
		entryFlies[l] = 0; wordFlies[l] = 0
	   }
	od
}

init {
	byte l;
	atomic {
		for (l : 0 .. REPLICAS - 1) {
			run Replica(l)
		}
	}
}
