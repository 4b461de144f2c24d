/*
 * This model checks takeovers (internal/consensus/epoch/takeover.go). Replica 0 stands for the old
 * voters, which may keep running, and may begin further histories. Replicas 1 to 3 are non-voters.
 * An operator lets some of them take over, possibly twice. The other models and the simulation
 * cover elections and ballots.
 *
 * Defining one of these names removes one rule:
 *
 *   NO_PROMISE   the journals are compared while the survivors still follow the old voters
 *   LIVING_WINS  a replica that leads ignores a takeover
 *   BY_TIME      the history that began later wins, even against a takeover
 *   NO_CUT       a replica keeps its entries after the base, from which the takeover continues
 *   NO_ASIDE     a replica drops those entries without setting them aside
 */
#define N 4
#ifndef ENTRIES
#define ENTRIES 3
#endif
#define HISTORIES 3
#define AT(r, i) entry[(r) * ENTRIES + (i)]
#define SURVIVES(r) (survivors >> (r) & 1)

byte entry[N * ENTRIES];    /* each entry is the number of an order */
byte length[N];
byte history[N], took[N];   /* when the replica's history began, and the last takeover in it */
byte knows[N];              /* the latest takeover that the replica has learned of */
bool leads[N], promised[N];
byte base[HISTORIES];
byte now, orders, aside;    /* aside has a bit for each order */
byte survivors, chosen;     /* the survivors of the current takeover, and the one with the longest journal */
byte top;                   /* the length of that journal when it was chosen */
byte i, r, kept;

/* Replica a enters the history of replica b. */
inline enter(a, b) {
	if
	:: took[b] > took[a] ->
#ifndef NO_CUT
		do /* also drop entries that differ because the replica has missed a history */
		:: length[a] > 0 && (length[a] > base[took[b]] || AT(a, length[a] - 1) != AT(b, length[a] - 1)) ->
			length[a]--;
#ifndef NO_ASIDE
			aside = aside | 1 << AT(a, length[a]);
#endif
			AT(a, length[a]) = 0
		:: else -> break
		od
#else
		skip
#endif
	:: else
	fi;
	history[a] = history[b]; took[a] = took[b]; leads[a] = false; promised[a] = false
}

/* In meet, replica a gets a message from replica b. */
#ifdef BY_TIME
#define LATER(a, b) (history[b] > history[a])
#else
#define LATER(a, b) (took[b] > took[a] || took[b] == took[a] && history[b] > history[a])
#endif
#ifdef LIVING_WINS
#define LISTENS(a) !leads[a]
#else
#define LISTENS(a) true
#endif
inline meet(a, b) {
	knows[a] = (took[b] > knows[a] -> took[b] : knows[a]);
	if
	:: LATER(a, b) && LISTENS(a) -> enter(a, b)
	:: else
	fi;
	assert(took[a] >= knows[a]); /* ONE_MARKET */
	if
	:: history[a] == history[b] && leads[b] && !promised[a] && length[a] < length[b] ->
		AT(a, length[a]) = AT(b, length[a]); length[a]++
	:: else
	fi;
	for (i : 0 .. ENTRIES - 1) {
		assert(history[a] != history[b] || i >= length[a] || i >= length[b] || AT(a, i) == AT(b, i)) /* SAME */
	}
	kept = aside;
	for (i : 0 .. N * ENTRIES - 1) { kept = kept | 1 << entry[i] }
	assert((kept | 1) == (2 << orders) - 1); /* LISTED */
#ifdef SEEN
	assert(!(aside != 0 && took[0] == 2));
#endif
	i = 0; kept = 0
}

#define WITH(a, b) :: d_step { meet(a, b) }
#define ACTS(a) \
	:: d_step { leads[a] && orders < ENTRIES -> orders++; AT(a, length[a]) = orders; length[a]++ } \
	:: d_step { SURVIVES(a) && !promised[a] && chosen == 0 && PROMISES -> promised[a] = true; leads[a] = false }
#ifdef NO_PROMISE
#define PROMISES false
#define READY(a) true
#else
#define PROMISES true
#define READY(a) (!SURVIVES(a) || promised[a])
#endif
#define ALIKE(a, b) (!SURVIVES(a) || !SURVIVES(b) || history[a] == history[b])

init {
	leads[0] = true;
end:	do
	ACTS(0) ACTS(1) ACTS(2) ACTS(3)
	WITH(0, 1) WITH(0, 2) WITH(0, 3) WITH(1, 0) WITH(1, 2) WITH(1, 3)
	WITH(2, 0) WITH(2, 1) WITH(2, 3) WITH(3, 0) WITH(3, 1) WITH(3, 2)
	/* An operator runs recover --continue-from at the old site. */
	:: d_step { leads[0] && now + 1 < HISTORIES -> now++; history[0] = now }
	:: atomic { survivors == 0 && now + 1 < HISTORIES ->
		if :: survivors = 2 + 4 + 8 :: survivors = 2 + 4 :: survivors = 8 fi }
	:: d_step { survivors != 0 && chosen == 0 && READY(1) && READY(2) && READY(3) && ALIKE(1, 2) && ALIKE(1, 3) ->
		for (r : 1 .. N - 1) {
			if
			:: SURVIVES(r) && (chosen == 0 || length[r] > top) -> chosen = r; top = length[r]
			:: else
			fi
		}
		r = 0 }
	:: d_step { chosen != 0 && now + 1 < HISTORIES && ALIKE(1, 2) && ALIKE(1, 3) && length[chosen] >= top && READY(1) && READY(2) && READY(3) ->
		for (r : 1 .. N - 1) { assert(!SURVIVES(r) || top >= length[r]) } /* KEPT */
		now++; base[now] = top; history[chosen] = now; took[chosen] = now;
		leads[chosen] = true; promised[chosen] = false;
		survivors = 0; chosen = 0; top = 0; r = 0 }
	od
}
