#!/bin/sh
# Looks at every state of the models: the rules as they are must hold, each rule left out must break what it should, and what ought to happen must be possible.
# Needs spin and a C compiler, some minutes and 3 GiB. Leaves nothing behind.
#   consensus/model/run.sh [MODEL]...
set -u
here=$(cd "$(dirname "$0")" && pwd)
for tool in spin gcc; do
	command -v "$tool" >/dev/null || {
		echo "model: $tool is not installed: apt-get install spin gcc libc6-dev" >&2
		exit 1
	}
done
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
failed=0
chosen=$*

model=mu # the file that search looks at

# What pan prints of an assertion that fails is its condition; each has something that no other has.
agreement='((decided\[[^=]*==0)||'
one_writer='(writers\[[^-]*-1))==0'
believed='(commit\[[^=]*<=0)||'
rising='(mine>=minProposal\['
fixed='>=commit\['
open='(top<=commit\['

# search FLAG...: builds the model so and looks at all its states; what came of it is in $work/out. It fails if the model was not chosen.
search() {
	case " ${chosen:-$model} " in *" $model "*) ;; *) return 1 ;; esac
	flags=$*
	rm -rf "$work/pan" && mkdir "$work/pan" || exit 1
	(
		cd "$work/pan" &&
			spin -a "$@" "$here/$model.pml" &&
			gcc -O2 -w -DSAFETY -DCOLLAPSE -DNOREDUCE -DMEMLIM=4000 -o pan pan.c &&
			nice ./pan -E -m10000 -w25
	) >"$work/out" 2>&1
	figures=$(awk '/states, stored/ { states = $1 } /total actual memory/ { memory = $1 } /elapsed time/ { seconds = $4 }
		END { printf "%9d states %5.0f MiB %5.1f s", states, memory, seconds }' "$work/out")
}

report() { # RESULT WHAT
	printf '%-6s %s  %s\n' "$1" "$figures" "$2"
	[ "$1" = ok ] && return
	failed=1
	head -n 40 "$work/out" | sed 's/^/       | /'
	[ -e "$work/pan/$model.pml.trail" ] || return
	# shellcheck disable=SC2086 # a word for each flag
	(cd "$work/pan" && spin -t -p -k "$model.pml.trail" $flags "$here/$model.pml") | grep 'proc ' | sed 's/^/       | /' # the steps to it
}

# holds WHAT FLAG...: no assertion fails in any state, and all states were looked at.
holds() {
	what=$1
	shift
	search "$@" || return
	if grep -q 'errors: 0$' "$work/out" && grep -q 'states, stored' "$work/out" &&
		! grep -qiE 'max search depth too small|search not completed|out of memory|memlim|pan: reached|hash-?compact|bit statespace' "$work/out"; then
		report ok "holds: $what"
	else
		report FAILED "does not hold, or was not looked at whole: $what"
	fi
}

# reached FLAG...: there is no statement that nothing gets to. Only with d_steps as atomic sequences, and none merged, does pan know.
reached() {
	search -o3 -Dd_step=atomic "$@" || return
	if grep -q 'errors: 0$' "$work/out" && grep -q '^unreached in' "$work/out" && ! grep 'mu\.pml:[0-9]*, state' "$work/out" | grep -qv '"-end-"'; then
		report ok "reached: every statement, with $*"
	else
		report FAILED "not every statement is reached, with $*"
	fi
}

# breaks CONDITION WHAT FLAG...: the assertion with that condition fails.
breaks() {
	condition=$1 what=$2
	shift 2
	search "$@" || return
	if grep 'errors: 1$' "$work/out" >/dev/null && grep '^pan:1: assertion violated' "$work/out" | grep -q "$condition"; then
		report ok "breaks: $what"
	else
		report FAILED "was to break, with the condition $condition: $what"
	fi
}

# happens WHAT NUMBER FLAG...: what SEEN in the model has under that number.
happens() {
	what=$1 number=$2
	shift 2
	search -DSEEN="$number" "$@" || return
	if grep 'errors: 1$' "$work/out" >/dev/null && grep '^pan:1: assertion violated' "$work/out" | grep -q "(($number!=$number)||"; then
		report ok "happens: $what"
	else
		report FAILED "was to happen: $what"
	fi
}

holds "two attempts to lead each, two slots"
holds "and followers dropped and asked again" -DDROPS -DTRIES1=1
holds "and one that loses its memory" -DLOSS -DTRIES1=1
holds "and WRITEs long under way" -DDROPS -DDELAYS -DTRIES1=1 -DSLOTS=1
holds "and peers that go away while they are taken in" -DPARTS -DTRIES0=1 -DSLOTS=1
holds "and answers whose completions are lost or late" -DANSWERS -DTRIES0=1 -DSLOTS=1
holds "early commits, and followers dropped and asked again" -DEARLY -DDROPS -DTRIES1=1
holds "early commits, and one that loses its memory" -DEARLY -DLOSS -DTRIES1=1
holds "answers that describe the log" -DGRANTS -DTRIES1=1
holds "and early commits, while the other candidate tries twice" -DGRANTS -DEARLY -DTRIES0=1 -DSLOTS=1
holds "and one that loses its memory" -DGRANTS -DLOSS -DTRIES1=1 -DSLOTS=1
holds "and followers dropped and asked again" -DGRANTS -DDROPS -DTRIES1=1 -DSLOTS=1

breaks "$agreement" "NO_PROMISE, agreement" -DGRANTS -DNO_PROMISE -DONLY_AGREEMENT -DTRIES0=1 -DSLOTS=1
for rule in ANY_PROMISE ANY_TAIL; do
	breaks "$agreement" "$rule, agreement" -DGRANTS -D$rule -DONLY_AGREEMENT -DSLOTS=1
done
for rule in NO_REVOKE GRANT_BEFORE_REVOKE; do
	breaks "$one_writer" "$rule, one writer" -D$rule
	breaks "$agreement" "$rule, agreement" -D$rule -DONLY_AGREEMENT -DSLOTS=1
done
breaks "$rising" "NUMBER_REUSED, numbers" -DNUMBER_REUSED
breaks "$agreement" "NUMBER_REUSED, agreement" -DNUMBER_REUSED -DONLY_AGREEMENT
for rule in BEFORE_MAJORITY NO_TAILS LOWEST_TAIL DEPOSED_JOINS; do
	breaks "$agreement" "$rule, agreement" -D$rule -DONLY_AGREEMENT
done
breaks "$agreement" "NO_RECALL, agreement" -DNO_RECALL -DONLY_AGREEMENT -DDELAYS -DTRIES1=1 -DSLOTS=1
breaks "$agreement" "FORGETFUL_VOTES, agreement" -DFORGETFUL_VOTES -DONLY_AGREEMENT -DLOSS -DTRIES1=1 -DSLOTS=1
breaks "$agreement" "NUMBER_AHEAD, agreement" -DNUMBER_AHEAD -DONLY_AGREEMENT -DPARTS -DTRIES0=1 -DSLOTS=1
breaks "$agreement" "SERVED_TWICE, agreement" -DSERVED_TWICE -DONLY_AGREEMENT -DANSWERS -DTRIES0=1 -DTRIES1=1 -DSLOTS=1
breaks "$agreement" "CHECKED_EARLY, agreement" -DCHECKED_EARLY -DONLY_AGREEMENT -DANSWERS -DTRIES1=1 -DSLOTS=1
breaks "$fixed" "NO_RECALL, what is decided stays" -DNO_RECALL -DDROPS -DDELAYS -DTRIES1=1 -DSLOTS=1
breaks "$open" "UNDRAINED_JOINS, what one that joins knows" -DUNDRAINED_JOINS
for rule in NO_BRING_UP COMMIT_AHEAD; do
	breaks "$believed" "$rule, what a follower believes" -D$rule
done

reached -DDROPS -DTRIES1=1
reached -DLOSS -DTRIES1=1
happens "0 decides" 1
happens "1 decides" 2
happens "one decides a value of its own behind one of the other's" 3
happens "a new leader copies what was decided without it" 4
happens "a leader decides what the other proposed" 5
happens "a new leader finds two values for a slot" 6
happens "a new leader finds a higher number than its own" 7
happens "one proposes that nobody lets write any more" 8
happens "one that let the leader in late is taken in" 9
happens "one that lost its memory votes again" 10 -DLOSS
happens "a candidate leads on the answers alone, and adopts an entry" 11 -DGRANTS -DSLOTS=1

model=early
agreement='decided==value\|entryFlies'
holds "three voters that commit early, and one loses its memory"
holds "and a non-voter" -DREPLICAS=4 -DELECTIONS=2
breaks "$agreement" "ANY_MAJORITY, agreement" -DANY_MAJORITY -DONLY_AGREEMENT -DVOTERS=5 -DELECTIONS=2
breaks "$agreement" "ANY_FOLLOWER, agreement" -DANY_FOLLOWER -DONLY_AGREEMENT -DREPLICAS=4 -DELECTIONS=2
breaks "$agreement" "ANY_ORDER, agreement" -DANY_ORDER -DONLY_AGREEMENT
breaks 'decided==0))' "READ_AT_ONCE, what a read shows" -DREAD_AT_ONCE
happens "a follower knows of a commit before its leader" 1
happens "an early commit offset arrives when nobody leads" 2

model=grants
for voters in 3 4 5; do
	holds "$voters voters, of which one forgets its grant" -DVOTERS0=$voters
	holds "and the candidate counts one voter fewer" -DVOTERS0=$voters -DVOTERS1=$((voters - 1))
	holds "and the old leader counts one voter fewer" -DVOTERS0=$((voters - 1)) -DVOTERS1=$voters
done
breaks 'decidedUnder' "STALE_GRANT, what is decided stays" -DSTALE_GRANT
breaks 'l==0' "happens: both decide, one after the other" -DSEEN

model=tails
holds "five replicas, whose applications lag"
breaks 'decided==value' "LEFT_OUT_COUNTS, agreement" -DLEFT_OUT_COUNTS
breaks 'decided==value' "FEWER, agreement" -DFEWER
breaks 'l==1' "happens: both decide, one after the other" -DSEEN

model=transfer
holds "replicas that take states and serve them"
holds "NOT_CLEARED alone: the taker notices" -DNOT_CLEARED -DENTRIES=5
holds "ANY_LATER alone: nothing is left out" -DANY_LATER -DENTRIES=5
breaks 'state\[' "NOT_CLEARED and ANY_LATER, states" -DNOT_CLEARED -DANY_LATER
breaks 'keeps\[' "happens: one takes a state while it serves one" -DSEEN

model=members
agreement='(decided\[fuo'
holds "three voters, and two members that get and lose seats" -DELECTIONS=2
holds "four voters, of which one leaves while a fifth joins" -DFIRST=15 -DTOGGLED=17 -DSLOTS=2 -DELECTIONS=2
breaks "$agreement" "WHEN_WRITTEN, agreement" -DWHEN_WRITTEN -DFIRST=15 -DTOGGLED=17 -DSLOTS=2 -DELECTIONS=2
for rule in OLD_MAJORITY WHEN_APPLIED MOVED_VOTER; do
	breaks "$agreement" "$rule, agreement" -D$rule
done
breaks 'admitted' "NOT_ADMITTED, somebody can lead" -DNOT_ADMITTED -DFIRST=1 -DTOGGLED=2
holds "early commits, while three voters become two or four" -DEARLY -DTOGGLED=12 -DELECTIONS=2
breaks '31-' "EARLY_CHANGE, the remaining voter can continue" -DEARLY -DEARLY_CHANGE -DFIRST=3 -DTOGGLED=2
breaks 'l==1' "happens: a second leader decides behind two changes" -DSEEN

model=restart
holds "restarts from the journals of a majority"
holds "and voters that leave and join in turns" -DIN_TURNS
holds "restarts from the journals of all voters" -DONE_DISK
holds "and voters that leave and join in turns" -DONE_DISK -DIN_TURNS
breaks 'base>=released\|first^counted' "OWN_JOURNAL, one epoch with all that was released" -DOWN_JOURNAL
breaks 'base>=released\|first^counted' "NOT_SETTLED, the same" -DNOT_SETTLED
breaks 'base>=released' "NEW_DISK_COUNTS, what was released" -DNEW_DISK_COUNTS -DONE_DISK
breaks 'counted^7' "happens: two have joined and two have left" -DSEEN

model=takeover
holds "takeovers beside old voters that run on"
breaks 'top>=length' "NO_PROMISE, what a survivor had" -DNO_PROMISE
for rule in LIVING_WINS BY_TIME; do
	breaks 'knows\[' "$rule, one market" -D$rule
done
breaks 'entry\[' "NO_CUT, equal journals" -DNO_CUT
breaks 'kept' "NO_ASIDE, what was lost is listed" -DNO_ASIDE
breaks 'aside' "happens: the old site sets entries aside for a second history" -DSEEN

[ "$failed" = 0 ] || { echo "model: failed" >&2; exit 1; }
echo "model: all as it should be"
