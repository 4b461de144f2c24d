/*
 * This model checks who may write a log, and what a new leader does before it writes. It is small
 * enough that spin can check every state.
 *
 * There are three replicas. Replicas 0 and 1 try to lead, at most TRIES0 and TRIES1 times. Replica
 * 2 only grants permission. Each log has SLOTS slots, 1 or 2. A crash is a replica that takes no
 * further step. A step is one action on one memory: serving a request, a READ of one header or
 * tail, or a WRITE of one entry or word. The steps of all replicas interleave in every order, so
 * any step may be delayed for any time.
 *
 *   LET_IN                  permission.go  revoke, then grant, then answer
 *   stand, know, copy       catchup.go     get a majority, read it, copy the missing entries,
 *                                          and take a higher proposal number
 *   prepare, choose         catchup.go     update the followers, write the number, read the tails
 *   PROMISE, told, at_once  grant.go       with GRANTS: the answer replaces those READs and WRITEs
 *   propose, send, decide   leader.go      replicate and commit entries
 *   meet, renumber, join    membership.go  confirm a follower that granted permission late
 *
 * Each invariant is asserted where it could break. Defining one of these names removes one rule,
 * and an assertion must then fail:
 *
 *   NO_REVOKE            the old writer keeps its permission when the new writer gets it
 *   GRANT_BEFORE_REVOKE  the new writer gets permission and the answer before the old one loses it
 *   BEFORE_MAJORITY      an entry is committed as soon as it is in the leader's log
 *   NO_TAILS             a new leader does not read the followers' uncommitted entries
 *   LOWEST_TAIL          of several entries for a slot, the one with the lowest number is adopted
 *   NUMBER_REUSED        a new proposal number is not above all numbers that were found
 *   NO_BRING_UP          followers do not get the entries that they lack
 *   COMMIT_AHEAD         a follower gets the commit offset before it has the entries
 *   DEPOSED_JOINS        a leader confirms a follower without a new number at a majority
 *   UNDRAINED_JOINS      a leader confirms a follower while entries are in flight
 *   NUMBER_AHEAD         with PARTS: a leader proposes under a number that no follower has yet
 *   SERVED_TWICE         with ANSWERS: an owner serves an old request again after another replica
 *                        has had the permission
 *   CHECKED_EARLY        with ANSWERS: the owner checks for that when the completion fails, and not
 *                        when it serves the request
 *   NO_RECALL            with DELAYS: a leader asks again without cancelling its WRITEs in flight
 *   FORGETFUL_VOTES      with LOSS: a replica that has lost its memory votes
 *   NO_PROMISE           with GRANTS: the owner reports the offered number, but does not store it
 *   ANY_PROMISE          with GRANTS: a candidate uses its offer, although an owner has a higher number
 *   ANY_TAIL             with GRANTS: a candidate reads no tail, although an owner has other entries
 *
 * Seven more names make the model larger:
 *
 *   PARTS     a follower disappears while the leader is about to confirm it
 *   ANSWERS   the completions of answers are late or lost
 *   DROPS     a leader drops a silent follower, and asks it for permission again
 *   DELAYS    a WRITE may stay in flight for a long time
 *   LOSS      replica 2 restarts once without its memory, as a learner (membership.go)
 *   EARLY     a follower gets the commit offset right behind the entries, before the leader has
 *             committed them (early.go). early.pml has the conditions of that rule
 *   GRANTS    a request offers a proposal number, and the answer describes the log (grant.go). The
 *             candidate may act on that description at any later time, or READ the log instead.
 *             That is safe only for a majority of two, as grants.pml shows
 */

#ifndef TRIES0
#define TRIES0 2
#endif
#ifndef TRIES1
#define TRIES1 2
#endif
#ifndef SLOTS
#define SLOTS 2
#endif

#define REPLICAS 3
#define NOBODY   3
#define BIT(r)   (1 << (r))
#define IN(s, r) (((s) & BIT(r)) != 0)
#define AT(r, s) ((r) * SLOTS + (s))
#define TO(r, l) ((r) * 2 + (l))

/* Each replica's log has a proposal number in its header, a count of the entries that it knows
 * to be committed, and the entries. An empty slot has the number 0. A value identifies the
 * replica that first proposed it, and that replica's attempt. */
byte minProposal[REPLICAS];
byte commit[REPLICAS];
byte number[REPLICAS * SLOTS];
byte value[REPLICAS * SLOTS];

/* writers is the set of replicas that can write each log, as its memory enforces it. holder is
 * the replica that has the permission according to the log's owner. */
byte writers[REPLICAS];
byte holder[REPLICAS];

/* asked has the requests of replicas 0 and 1 that are not served yet. granted has the answers to
 * the requests of their current attempts. */
bool asked[REPLICAS * 2];
byte granted[REPLICAS * 2];
#define BY_LEARNER 1
#define BY_VOTER   2
#define VOTED(p)   (granted[TO(p, l)] == BY_VOTER)

#ifdef GRANTS
/* offer has the proposal number that each candidate's request offers. The other arrays have what
 * each answer says about its log: the number, the commit offset, and the values, or 0 for an empty
 * slot. The code sends a checksum of the values. */
byte offer[2];
byte toldNumber[REPLICAS * 2];
byte toldCommit[REPLICAS * 2];
byte toldValue[REPLICAS * 2 * SLOTS];
#endif

/* Replica 2 votes unless it has lost its memory. That loss also breaks the connections to it. */
#ifdef LOSS
bool lost, learns;
bool broken[2];
#define VOTES(r)      (r != 2 || !learns)
#define CONNECTED(p)  (p != 2 || !broken[l])
#define CONNECT(l)    broken[l] = false
#define COUNTS(p)     (IN(confirmed, p) && (p != 2 || !learner))
#else
#define VOTES(r)      true
#define CONNECTED(p)  true
#define CONNECT(l)    skip
#define COUNTS(p)     IN(confirmed, p)
#endif

#ifdef DELAYS
/* Each connection may have one WRITE in flight. It arrives at any later time at which the sender
 * has permission. */
byte lateSlot[REPLICAS * 2] = SLOTS;
byte lateNumber[REPLICAS * 2];
byte lateValue[REPLICAS * 2];
#endif

/* decided has the value that was first committed in each slot. Only the assertions read it. */
byte decided[SLOTS];

/* These are the six invariants. Each condition uses different names, so run.sh can tell which
 * one failed. ONLY_AGREEMENT disables the other five, so that a removed rule must break
 * agreement itself. */
#define AGREEMENT(s, v) assert(decided[s] == 0 || decided[s] == (v))
#ifdef ONLY_AGREEMENT
#define ONE_WRITER(r)  skip
#define FIXED(r, s, v) skip
#define RISING(r, m)   skip
#define BELIEVED(r)    skip
#define OPEN(top)      skip
#else
#define ONE_WRITER(r)  assert((writers[r] & (writers[r] - 1)) == 0)
#define FIXED(r, s, v) assert((s) >= commit[r] || value[AT(r, s)] == (v))
#define RISING(r, m)   assert((m) >= minProposal[r])
#define RIGHT(r, s)    (commit[r] <= (s) || decided[s] != 0 && value[AT(r, s)] == decided[s])
#define BELIEVED(r)    assert(RIGHT(r, 0) && RIGHT(r, SLOTS - 1))
#define OPEN(top)      assert(top <= commit[l])
#endif

/* SEEN asserts that one of these situations never happens. The failing assertion then shows that
 * the model does reach the situation. */
#define DECIDED_BY_0     1
#define DECIDED_BY_1     2
#define CHANGE_OF_LEADER 3 /* a leader commits its own value after a value of the other leader */
#define CAUGHT_UP        4 /* a new leader copies entries that were committed without it */
#define ADOPTED          5 /* a leader commits a value that the other leader proposed */
#define TWO_FOUND        6 /* a new leader finds two values for a slot */
#define OVERTAKEN        7 /* a new leader finds a higher number than its own */
#define UNAWARE          8 /* a leader proposes, unaware that it has lost all permissions */
#define TAKEN_IN         9 /* a follower that granted permission late is confirmed before the log is full */
#define ADMITTED         10 /* with LOSS: a replica that lost its memory votes again */
#define AT_ONCE          11 /* with GRANTS: a candidate leads on the answers alone, and adopts an entry */
#ifndef SEEN
#define SEEN 0
#endif
#define SEE(what, when) assert(SEEN != (what) || !(when))

/* ---- the owner of a log ---- */

#define ASKS(r, l)   (r != (l) && asked[TO(r, l)])
#ifdef NO_REVOKE
#define REVOKE(r)    skip
#else
#define REVOKE(r)    writers[r] = 0
#endif
#define ALLOW(r, l)  writers[r] = writers[r] | BIT(l); ONE_WRITER(r)

/* With GRANTS, a voter stores the offered number if that is higher than its own. Its answer then
 * describes its log. */
#ifdef GRANTS
#define PROMISED(r, l) (VOTES(r) && offer[l] > minProposal[r] -> offer[l] : minProposal[r])
#ifdef NO_PROMISE
#define STORE(r, l)    skip
#else
#define STORE(r, l)    minProposal[r] = toldNumber[TO(r, l)]
#endif
#define TELL(r, l, s)  toldValue[AT(TO(r, l), s)] = (number[AT(r, s)] != 0 -> value[AT(r, s)] : 0)
#define PROMISE(r, l)  toldNumber[TO(r, l)] = PROMISED(r, l); STORE(r, l); toldCommit[TO(r, l)] = commit[r]; TELL(r, l, 0); TELL(r, l, SLOTS - 1)
#define FORGET(r, l)   toldNumber[TO(r, l)] = 0; toldCommit[TO(r, l)] = 0; toldValue[AT(TO(r, l), 0)] = 0; toldValue[AT(TO(r, l), SLOTS - 1)] = 0
#else
#define PROMISE(r, l)  skip
#define FORGET(r, l)   skip
#endif
#define ANSWER(r, l) PROMISE(r, l); holder[r] = l; asked[TO(r, l)] = false; granted[TO(r, l)] = (VOTES(r) -> BY_VOTER : BY_LEARNER); UNSURE(r, l, true)

/* With ANSWERS, the completion of an answer may be late or lost, although the answer has
 * arrived. If no other replica has had the permission since, the owner serves the request again,
 * which changes nothing. Otherwise it must not: the requester still believes that it leads, and
 * would continue to write a log that another replica has written meanwhile. */
#ifdef ANSWERS
bool unsure[REPLICAS * 2];
#define UNSURE(r, l, yes) unsure[TO(r, l)] = yes
#if defined(SERVED_TWICE)
#define AGAIN(l, x) :: d_step { unsure[TO(l, x)]; asked[TO(l, x)] = true; unsure[TO(l, x)] = false }
#elif defined(CHECKED_EARLY)
#define AGAIN(l, x) :: d_step { unsure[TO(l, x)]; asked[TO(l, x)] = asked[TO(l, x)] || holder[l] == x; unsure[TO(l, x)] = false }
#else
#define AGAIN(l, x) :: d_step { unsure[TO(l, x)] && holder[l] != x; unsure[TO(l, x)] = false }
#endif
#else
#define UNSURE(r, l, yes) skip
#define AGAIN(l, x)
#endif

/* LET_IN revokes, grants and answers in one step. That loses no behaviour: no replica can write
 * the log between the revocation and the grant, and none relies on the grant before the answer.
 * A leader or candidate that grants its own log steps down. */
#ifdef GRANT_BEFORE_REVOKE
#define LET_IN(l, x) d_step { ASKS(l, x); ALLOW(l, x); ANSWER(l, x); clear() } -> writers[l] = BIT(x)
#else
#define LET_IN(l, x) d_step { ASKS(l, x); REVOKE(l); ALLOW(l, x); ANSWER(l, x); clear() }
#endif

/* ---- a leader or candidate ---- */

/* The target's memory allows or denies a WRITE in the same step in which it is made. */
#define MAY_WRITE(p) (IN(writers[p], l))

#if defined(DELAYS) && !defined(NO_RECALL)
#define RECALL(p) lateSlot[TO(p, l)] = SLOTS
#else
#define RECALL(p) skip
#endif

/* stand begins a new attempt. It takes the replica's own log, and asks for the other logs. */
inline stand() {
	tries--;
	attempt++;
	REVOKE(l);
	writers[l] = writers[l] | BIT(l);
	holder[l] = l;
	RECALL(o); RECALL(2);
	CONNECT(l);
#ifdef GRANTS
	offer[l] = 2 * ((offer[l] > minProposal[l] -> offer[l] : minProposal[l]) / 2 + 1) + l;
#endif
	FORGET(o, l); FORGET(2, l);
	asked[TO(o, l)] = true; granted[TO(o, l)] = 0; UNSURE(o, l, false);
	asked[TO(2, l)] = true; granted[TO(2, l)] = 0; UNSURE(2, l, false);
	clear()
}

inline clear() {
#ifdef PARTS
	parted = false;
#endif
#ifdef DROPS
	dropped = false;
#endif
#ifdef LOSS
	learner = false;
#endif
	confirmed = 0; todo = 0; found = 0; mine = 0; end = 0; top = 0; from = 0; joining = 0; placed = false;
	sent[o] = 0; sent[2] = 0; stage[o] = 0; stage[2] = 0;
	bestNumber[0] = 0; bestValue[0] = 0; bestNumber[SLOTS - 1] = 0; bestValue[SLOTS - 1] = 0
}

/* know READs the record and the log header of p, to get its commit offset and proposal number. */
inline know(p) {
	d_step {
		IN(todo, p) && holder[p] == l;
		todo = todo & ~BIT(p);
		sent[p] = commit[p];
		if
		:: commit[p] > top -> top = commit[p]; from = p
		:: else
		fi;
		if
		:: minProposal[p] > found -> found = minProposal[p]
		:: else
		fi
	}
}

#ifdef GRANTS
/* told is know without a READ. The permission may have moved on since the answer. */
inline told(p) {
	d_step {
		IN(todo, p);
		todo = todo & ~BIT(p);
		sent[p] = toldCommit[TO(p, l)];
		if
		:: sent[p] > top -> top = sent[p]; from = p
		:: else
		fi;
		if
		:: toldNumber[TO(p, l)] > found -> found = toldNumber[TO(p, l)]
		:: else
		fi;
		FORGET(p, l)
	}
}

#ifdef ANY_PROMISE
#define HAS_OFFER(p) true
#else
#define HAS_OFFER(p) (toldNumber[TO(p, l)] == offer[l])
#endif
#ifdef ANY_TAIL
#define SAME(p, s)   true
#else
#define SAME(p, s)   (toldValue[AT(TO(p, l), s)] == 0 || number[AT(l, s)] != 0 && toldValue[AT(TO(p, l), s)] == value[AT(l, s)])
#endif
#define PREPARED(p)  (!IN(confirmed, p) || HAS_OFFER(p) && SAME(p, 0) && SAME(p, SLOTS - 1))

inline follow_at_once(p) {
	if
	:: IN(confirmed, p) ->
		sent[p] = toldCommit[TO(p, l)];
		commit[l] = (sent[p] > commit[l] -> sent[p] : commit[l])
	:: else
	fi;
	FORGET(p, l)
}

/* at_once makes the candidate the leader if every answer has promised its offer, and describes only
 * entries that the candidate has too. It adopts its own tail. The followers get the entries that
 * they lack later. */
inline at_once() {
	d_step {
		todo == confirmed && PREPARED(o) && PREPARED(2);
		follow_at_once(o);
		follow_at_once(2);
		BELIEVED(l);
		mine = offer[l];
		RISING(l, mine);
		minProposal[l] = mine;
		end = commit[l];
		do
		:: end < SLOTS && number[AT(l, end)] != 0 ->
			SEE(AT_ONCE, true);
			number[AT(l, end)] = mine;
			end++
		:: else -> break
		od;
		todo = 0; top = 0; found = 0;
		placed = true
	}
}
#endif

/* take_number takes a proposal number above the highest one found. It has a round and this
 * replica's id. */
inline take_number() {
#ifdef NUMBER_REUSED
	mine = 2 * (found < 2 -> 1 : found / 2) + l;
#else
	mine = 2 * (found / 2 + 1) + l;
#endif
	found = 0;
	RISING(l, mine);
	minProposal[l] = mine
}

/* copy READs the missing committed entries from the replica that has the most. */
inline copy() {
	d_step {
		todo == 0 && CONNECTED(from);
		SEE(CAUGHT_UP, commit[l] < top);
		do
		:: commit[l] < top ->
			number[AT(l, commit[l])] = number[AT(from, commit[l])];
			value[AT(l, commit[l])] = value[AT(from, commit[l])];
			commit[l]++
		:: else -> break
		od;
		BELIEVED(l);
		end = commit[l];
		top = 0; from = 0;
		FORGET(o, l); FORGET(2, l);
		take_number();
		look_at(l, 0);
		look_at(l, SLOTS - 1)
	}
}

/* look_at keeps, for an uncommitted slot, the entry with the highest proposal number so far. */
#ifdef LOWEST_TAIL
#define BETTER(n, best) (best == 0 || (n) < best)
#else
#define BETTER(n, best) ((n) > best)
#endif
inline look_at(p, s) {
	if
#ifdef NO_TAILS
	:: p == l && s >= end && number[AT(p, s)] != 0 ->
#else
	:: s >= end && number[AT(p, s)] != 0 ->
		SEE(TWO_FOUND, bestNumber[s] != 0 && bestValue[s] != value[AT(p, s)]);
#endif
		if
		:: BETTER(number[AT(p, s)], bestNumber[s]) -> bestNumber[s] = number[AT(p, s)]; bestValue[s] = value[AT(p, s)]
		:: else
		fi
	:: else
	fi
}

/* write WRITEs to p the next entry that p lacks. */
inline write(p) {
	FIXED(p, sent[p], value[AT(l, sent[p])]);
	number[AT(p, sent[p])] = number[AT(l, sent[p])];
	value[AT(p, sent[p])] = value[AT(l, sent[p])];
	sent[p]++
}

#ifdef DELAYS
/* delay sends p the next entry that it lacks, without placing it. The process Network places it
 * later, if the sender has permission at that time. */
inline delay(p) {
	d_step {
		IN(confirmed, p) && sent[p] < end && lateSlot[TO(p, l)] == SLOTS;
		lateSlot[TO(p, l)] = sent[p];
		lateNumber[TO(p, l)] = number[AT(l, sent[p])];
		lateValue[TO(p, l)] = value[AT(l, sent[p])]
	}
}

#define PLACE(p, l) d_step { \
	lateSlot[TO(p, l)] < SLOTS && IN(writers[p], l); \
	FIXED(p, lateSlot[TO(p, l)], lateValue[TO(p, l)]); \
	number[AT(p, lateSlot[TO(p, l)])] = lateNumber[TO(p, l)]; \
	value[AT(p, lateSlot[TO(p, l)])] = lateValue[TO(p, l)]; \
	lateSlot[TO(p, l)] = SLOTS }

proctype Network() {
	do
	:: PLACE(0, 1)
	:: PLACE(1, 0)
	:: PLACE(2, 0)
	:: PLACE(2, 1)
	od
}
#endif

/* push WRITEs the commit offset to p. */
inline push(p) {
	if
	:: commit[l] > commit[p] -> commit[p] = commit[l]
	:: else
	fi;
	BELIEVED(p)
}

/* These are the stages of a follower during prepare. */
#define BRING_UP 0
#define TAIL     1
#define DONE     2

#ifdef NO_BRING_UP
#define LACKS(p) false
#else
#define LACKS(p) (sent[p] < end)
#endif

/* prepare WRITEs to p the committed entries that p lacks, then the commit offset, and then the
 * proposal number. read_tail follows. */
inline prepare(p) {
	d_step {
		MAY_WRITE(p) && IN(confirmed, p) && stage[p] == BRING_UP;
		if
		:: LACKS(p) -> write(p)
		:: else ->
			push(p);
			RISING(p, mine);
			minProposal[p] = mine;
			stage[p] = TAIL
		fi
	}
}

inline read_tail(p) {
	d_step {
		IN(confirmed, p) && CONNECTED(p) && stage[p] == TAIL;
		look_at(p, 0);
		look_at(p, SLOTS - 1);
		SEE(OVERTAKEN, bestNumber[0] > mine || bestNumber[SLOTS - 1] > mine);
		sent[p] = end;
		stage[p] = DONE
	}
}

/* choose proposes the entries from the tails again, up to the first slot that is empty in all
 * logs. */
#define READY(p) (!IN(confirmed, p) || stage[p] == DONE)
inline choose() {
	d_step {
		/* A higher number than this candidate's means that another leader has deposed it. */
		READY(o) && READY(2) && bestNumber[0] <= mine && bestNumber[SLOTS - 1] <= mine;
		do
		:: end < SLOTS && bestNumber[end] != 0 ->
			number[AT(l, end)] = mine;
			value[AT(l, end)] = bestValue[end];
			end++
		:: else -> break
		od;
		bestNumber[0] = 0; bestValue[0] = 0; bestNumber[SLOTS - 1] = 0; bestValue[SLOTS - 1] = 0;
		stage[o] = 0; stage[2] = 0;
		placed = true /* the followers whose tails were read have the number */
	}
}

/* DROP stops writing to a follower that the majority does not need, as if it were silent, and
 * asks it for permission again. */
#ifdef DROPS
#define DROP(p, q) :: d_step { \
	IN(confirmed, p) && IN(confirmed, q) && stage[p] != DONE && !dropped; \
	dropped = true; confirmed = confirmed & ~BIT(p); sent[p] = 0; stage[p] = BRING_UP; \
	RECALL(p); asked[TO(p, l)] = true; granted[TO(p, l)] = 0 }
#else
#define DROP(p, q)
#endif

/* meet READs the header of a follower that has granted permission late. */
inline meet(p) {
	d_step {
		granted[TO(p, l)] != 0 && holder[p] == l && !IN(confirmed, p) && joining == 0;
		top = commit[p];
		found = (minProposal[p] > mine -> minProposal[p] : mine);
		joining = 1
	}
}

/* renumber takes a new proposal number when no entry is in flight. No other replica has that
 * number yet. */
#ifdef UNDRAINED_JOINS
#define DRAINED true
#else
#define DRAINED (commit[l] == end)
#endif
inline renumber() {
	d_step {
		joining == 1 && DRAINED;
#ifndef DEPOSED_JOINS
		take_number();
		placed = false;
#endif
		joining = 2
	}
}

/* place WRITEs the new number to q, which makes a majority. A deposed leader cannot do that. */
inline place(q) {
	d_step {
		!placed && COUNTS(q) && sent[q] == end && MAY_WRITE(q);
		push(q);
		RISING(q, mine);
		minProposal[q] = mine;
		placed = true
	}
}

/* PART makes the joining follower disappear, at most once in an attempt. */
#ifdef PARTS
#define PART :: d_step { joining != 0 && !parted; parted = true; joining = 0; top = 0; found = 0 }
#else
#define PART
#endif

#ifdef NUMBER_AHEAD
#define MAY_PROPOSE true
#else
#define MAY_PROPOSE placed
#endif

/* join confirms p, and begins to write to it after its committed entries. */
inline join(p) {
	d_step {
		joining == 2 && placed && MAY_WRITE(p) && !IN(confirmed, p);
		SEE(TAKEN_IN, end < SLOTS);
		OPEN(top);
		RISING(p, mine);
		minProposal[p] = mine;
		sent[p] = (top < end -> top : end);
		confirmed = confirmed | BIT(p);
#ifdef LOSS
		learner = (p == 2 -> granted[TO(p, l)] == BY_LEARNER : learner);
#endif
		top = 0;
		joining = 0
	}
}

#ifdef BEFORE_MAJORITY
#define HELD(s) true
#else
#define HELD(s) (COUNTS(o) && sent[o] > (s) || COUNTS(2) && sent[2] > (s))
#endif

#ifdef LOSS
#ifdef FORGETFUL_VOTES
#define STARTS_AS_LEARNER false
#else
#define STARTS_AS_LEARNER true
#endif

/* LOSE restarts replica 2 without its memory. Its earlier grants are no longer valid. */
#define LOSE d_step { \
	l == 2 && !lost; \
	lost = true; learns = STARTS_AS_LEARNER; \
	minProposal[2] = 0; commit[2] = 0; writers[2] = 0; holder[2] = NOBODY; \
	number[AT(2, 0)] = 0; value[AT(2, 0)] = 0; number[AT(2, SLOTS - 1)] = 0; value[AT(2, SLOTS - 1)] = 0; \
	asked[TO(2, 0)] = false; asked[TO(2, 1)] = false; \
	broken[0] = true; broken[1] = true }

/* hear lets a leader that has a majority without replica 2 notice the restart, and ask it again. */
inline hear() {
	d_step {
		broken[l] && IN(confirmed, o);
		CONNECT(l);
		asked[TO(2, l)] = true; granted[TO(2, l)] = 0;
		if
		:: !IN(confirmed, 2) && joining != 0 -> joining = 0; top = 0; found = 0
		:: else
		fi;
		confirmed = BIT(o); sent[2] = 0; learner = false
	}
}

/* admit WRITEs the commit offset to a learner that has all entries, and makes it a voter. */
inline admit() {
	d_step {
		IN(confirmed, 2) && learner && MAY_WRITE(2) && sent[2] == end && commit[l] == end;
		push(2);
		SEE(ADMITTED, end > 0);
		learns = false;
		learner = false
	}
}
#endif

#ifdef EARLY
/* early WRITEs the end of the leader's log to p as the commit offset. p has all entries, because
 * the WRITEs arrive in order. The leader may never learn that they did. */
inline early(p) {
	d_step {
		MAY_WRITE(p) && COUNTS(p) && sent[p] == end && commit[l] < end && commit[p] < end;
		do
		:: commit[p] < end ->
			AGREEMENT(commit[p], value[AT(p, commit[p])]);
			decided[commit[p]] = value[AT(p, commit[p])];
			commit[p]++
		:: else -> break
		od;
		BELIEVED(p)
	}
}
#endif

#define BEHIND(p) (MAY_WRITE(p) && IN(confirmed, p) && sent[p] < end)
#define UNTOLD(p) (MAY_WRITE(p) && IN(confirmed, p) && commit[p] < commit[l] && TOLD(sent[p] >= commit[l]))
#ifdef COMMIT_AHEAD
#define TOLD(has) true
#else
#define TOLD(has) has
#endif

proctype Replica(byte l; byte tries) {
	byte o = (l < 2 -> 1 - l : 2); /* the other replica that may lead */
	byte attempt;
	byte confirmed, todo;          /* sets of replicas */
	byte found, mine;              /* the highest proposal number found, and this replica's own */
	byte top, from;                /* the highest known commit offset, and the replica that has it */
	byte end;
	byte joining;
	bool placed;                   /* a majority has this replica's proposal number */
#ifdef PARTS
	bool parted;                   /* PART has happened in this attempt */
#endif
	byte sent[REPLICAS], stage[REPLICAS];
	byte bestNumber[SLOTS], bestValue[SLOTS];
#ifdef DROPS
	bool dropped;                  /* DROP has happened in this attempt */
#endif
#ifdef LOSS
	bool learner;                  /* replica 2 is confirmed, but does not count yet */
#endif

follow:
	do
	:: LET_IN(l, 0)
	:: LET_IN(l, 1)
	AGAIN(l, 0)
	AGAIN(l, 1)
#ifdef LOSS
	:: LOSE
#endif
	:: d_step { tries > 0; stand() } -> break
	od;

ask:
	do
	:: d_step {
		VOTED(o) || VOTED(2);
		confirmed = (VOTED(o) -> BIT(o) : 0) | (VOTED(2) -> BIT(2) : 0);
		todo = confirmed;
		top = commit[l]; found = minProposal[l]
	   } -> break
	:: LET_IN(l, o) -> goto follow
	:: d_step { tries > 0; stand() }
	od;

	do
	:: know(o)
	:: know(2)
#ifdef GRANTS
	:: told(o)
	:: told(2)
	:: at_once() -> goto lead
#endif
	:: copy() -> break
	:: LET_IN(l, o) -> goto follow
	:: d_step { tries > 0; stand() } -> goto ask
	od;

	do
	:: prepare(o)
	:: prepare(2)
	:: read_tail(o)
	:: read_tail(2)
	DROP(o, 2)
	DROP(2, o)
	:: choose() -> break
	:: LET_IN(l, o) -> goto follow
	:: d_step { tries > 0; stand() } -> goto ask
	od;

lead:
	do
	:: d_step { /* propose */
		end < SLOTS && joining != 2 && MAY_PROPOSE;
		SEE(UNAWARE, !MAY_WRITE(o) && !MAY_WRITE(2));
		number[AT(l, end)] = mine;
		value[AT(l, end)] = 2 * attempt + l;
		end++
	   }
	:: d_step { BEHIND(o); write(o) }
	:: d_step { BEHIND(2); write(2) }
#ifdef DELAYS
	:: delay(o)
	:: delay(2)
#endif
	:: d_step { /* decide */
		commit[l] < end && HELD(commit[l]);
		AGREEMENT(commit[l], value[AT(l, commit[l])]);
		SEE(DECIDED_BY_0, l == 0);
		SEE(DECIDED_BY_1, l == 1);
		SEE(CHANGE_OF_LEADER, commit[l] == 1 && decided[0] % 2 != l && value[AT(l, 1)] % 2 == l);
		SEE(ADOPTED, value[AT(l, commit[l])] % 2 != l);
		decided[commit[l]] = value[AT(l, commit[l])];
		commit[l]++
	   }
	:: d_step { UNTOLD(o); push(o) }
	:: d_step { UNTOLD(2); push(2) }
#ifdef EARLY
	:: early(o)
	:: early(2)
#endif
	:: meet(o)
	:: meet(2)
	:: renumber()
	:: place(o)
	:: place(2)
	PART
	:: join(o)
	:: join(2)
#ifdef LOSS
	:: hear()
	:: admit()
#endif
	DROP(o, 2)
	DROP(2, o)
	:: LET_IN(l, o) -> goto follow
	:: d_step { tries > 0; stand() } -> goto ask
	od
}

init {
	atomic {
		holder[0] = NOBODY; holder[1] = NOBODY; holder[2] = NOBODY;
		run Replica(0, TRIES0);
		run Replica(1, TRIES1);
		run Replica(2, 0)
#ifdef DELAYS
		;run Network()
#endif
	}
}
