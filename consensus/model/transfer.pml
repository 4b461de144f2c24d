/*
 * This model checks state transfers. A replica copies the state of a source. The source keeps
 * running meanwhile, and keeps the later entries for the copying replica. The log has only the last
 * LOG entries, so any replica whose application lags needs a state, even a source.
 *
 * The committed entries are one fixed sequence here, because mu.pml checks agreement. A state is
 * the set of entries that were applied to it. It must have all entries up to its position.
 *
 * Defining one of these names removes one rule:
 *
 *   NOT_CLEARED   a source keeps its saved entries when it installs a state itself
 *   ANY_LATER     the copying replica applies any entry with a higher index, not only the next one
 *
 * Either rule alone is enough. Without both, two replicas get different states at one position.
 */

#ifndef ENTRIES
#define ENTRIES 6
#endif
#define LOG      2
#define REPLICAS 3
#define UP_TO(n) ((1 << (n)) - 1)

byte decided;
byte position[REPLICAS];
byte state[REPLICAS]; /* bit i is set if entry i + 1 was applied */
byte kept[REPLICAS];  /* the set of entries that a source keeps for copying replicas */
byte since[REPLICAS]; /* the position after which the source began to keep entries */
bool keeps[REPLICAS]; /* whether the replica keeps entries */

#define RIGHT(r) assert(state[r] == UP_TO(position[r]))
#ifdef SEEN
#define SEE(what) assert(!(what))
#else
#define SEE(what) skip
#endif

#ifdef NOT_CLEARED
#define CLEAR(r) skip
#else
#define CLEAR(r) keeps[r] = false; kept[r] = 0; since[r] = 0
#endif

#ifdef ANY_LATER
#define FOLLOWS(i) true
#else
#define FOLLOWS(i) (i) == at + 1
#endif

#define BIT(i) (1 << (i))

/* These are the phases of a replica that copies a state. */
#define IDLE     0
#define COPIED   1
#define FOLLOWED 2

inline apply() {
	d_step {
		position[r] < decided && decided - position[r] <= LOG;
		state[r] = state[r] | BIT(position[r]);
		kept[r] = (keeps[r] -> kept[r] | BIT(position[r]) : 0);
		position[r]++;
		RIGHT(r)
	}
}

/* take copies the state of s, which begins to keep the later entries. */
inline take(s) {
	d_step {
		phase == IDLE && s != r && decided - position[r] > LOG;
		phase = COPIED; from = s; at = position[s]; copy = state[s];
		if
		:: !keeps[s] -> keeps[s] = true; since[s] = at; kept[s] = 0
		:: else
		fi
	}
}

/* follow applies to the copy the later entries that the source has kept. */
inline follow() {
	d_step {
		phase == COPIED;
		phase = FOLLOWED;
		i = (keeps[from] && since[from] <= at -> at + 1 : ENTRIES + 1);
		do
		:: i > ENTRIES -> break
		:: else ->
			if
			:: (kept[from] & BIT(i - 1)) != 0 && FOLLOWS(i) -> copy = copy | BIT(i - 1); at = i
			:: else
			fi;
			i++
		od;
		i = 0
	}
}

/* install continues from the copy if the log still has the entries after it. Otherwise the
 * replica must copy another state. */
inline install() {
	d_step {
		phase == FOLLOWED;
		if
		:: at > position[r] && decided - at <= LOG ->
			SEE(keeps[r]);
			position[r] = at;
			state[r] = copy;
			CLEAR(r);
			RIGHT(r)
		:: else
		fi;
		phase = IDLE; from = 0; at = 0; copy = 0
	}
}

proctype Replica(byte r) {
	byte phase, from, at, copy, i;

	do
	:: apply()
	:: take(0)
	:: take(1)
	:: take(2)
	:: follow()
	:: install()
	od
}

/* The leader commits the next entry at any time, however far the applications lag. */
proctype Leader() {
	do
	:: d_step { decided < ENTRIES -> decided++ }
	od
}

init { atomic { run Leader(); run Replica(0); run Replica(1); run Replica(2) } }
