package week

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// action is a kind of event in the life of a venue. The clients trade during each of its steps.
type action struct {
	name string
	// steps are separated by semicolons. A step has a verb, and values like key=value. The verb is
	// in the table verbs, or else it is an operator's route. The seed draws the words with a $.
	steps string
	// excuses matches the reasons for which orders and replacements may be refused meanwhile.
	excuses string
}

// actions can happen during a day.
var actions = []action{
	{"halt", "halt symbol=$SYMBOL; trade; trade; resume symbol=$SYMBOL", "halted"},
	{"market halt", "halt; trade; trade; resume", "halted"},
	{"auction", "phase symbol=DEF phase=call; trade; phase symbol=DEF phase=continuous", "during a call|in this phase"},
	{"block", "block participant=$FIRM; withdraw participant=$FIRM; freeze participant=$FIRM; " +
		"unblock participant=$FIRM; withdraw participant=$FIRM; transfer from=$FIRM to=ANN; " +
		"unfreeze participant=$FIRM", "blocked|disabled"},
	{"cancel", "cancel-orders participant=$FIRM; cancel-orders symbol=$SYMBOL", ""},
	{"disconnect", "disconnect session=$CLIENT", ""},
	{"bust", "trade/cancel symbol=$SYMBOL; trade/correct symbol=$SYMBOL", ""},
	{"money", "transfer from=$FIRM to=ANN; withdraw participant=ANN", ""},
	{"buying power", "require-cover state=on", ""},
	{"risk limit", "participant/change name=$FIRM max_open_orders=20; trade; " +
		"participant/change name=$FIRM max_open_orders=", "would exceed"},
	{"customer", "participant/add name=P$N; deposit participant=P$N; participant/remove name=P$N yes=true; " +
		"deposit participant=P$N", ""},
	{"funds", "participant/add name=P$N; deposit participant=P$N; withdraw participant=P$N; " +
		"end-funds participant=P$N", ""},
	{"listing", "instrument/add symbol=N$N tick=0.05 lot=10; instrument/import symbol=N$N; " +
		"instrument/remove symbol=N$N yes=true", ""},
	{"size limit", "instrument/change symbol=$SYMBOL max_qty=30; instrument/change symbol=$SYMBOL max_qty=",
		"above the instrument"},
	{"calendar", "calendar/add name=C$N continuous=09:00 close=17:00; calendar/change name=C$N close=16:00; " +
		"calendar/remove name=C$N", ""},
	{"time", "schedule/change week_begins=$WEEKDAY; set-time", ""},
	{"session", "session/add name=S$N participant=GUEST may_reset=true; session/change name=S$N; " +
		"session/remove name=S$N", ""},
	{"account", "account/add name=A$N participant=GUEST; account/change name=A$N; account/remove name=A$N", ""},
	{"operator", "operator/add name=clerk$N role=admin; operator/change name=clerk$N role=viewer; " +
		"operator/remove name=clerk$N", ""},
	{"key", "key/add participant=GUEST; key/remove", ""},
	{"fees", "apply customers=$COUNT rate=0.0$N1%", ""},
	{"old file", "apply-old-file", ""},
	{"switchover", "switchover", ""},
	{"vote", "member/demote id=$REPLICA; member/promote id=$REPLICA", ""},
	{"kill", "kill id=$REPLICA; start id=$REPLICA", ""},
	{"stall", "stall id=$REPLICA", ""},
	{"stop", "stop id=$REPLICA; trade; backup id=$REPLICA; start id=$REPLICA", ""},
	{"backup", "backup id=$REPLICA", ""},
	{"new disk", "kill id=$WEAK; erase id=$WEAK; start id=$WEAK", ""},
	{"damage", "stop id=$WEAK; damage id=$WEAK; start id=$WEAK", ""},
	{"unmount", "unmount id=$WEAK", ""},
	{"deep book", "deep-book; trade; trade; trade", ""},
}

// One of these ends each day, in a venue with a schedule and in one without.
var (
	scheduledNights = []action{
		{"the day changes by the schedule", "midnight", ""},
		{"the leader is killed as the day changes", "midnight-with-kill", ""},
		{"all replicas are stopped over midnight", "midnight-without-replicas", ""},
	}
	operatorsNights = []action{
		{"an operator begins the next day", "new-day", "closed"},
		{"an operator closes the market first", "end-day; new-day", "closed"},
		{"the cluster is restored from a backup", "restore", ""},
	}
)

// request is a step whose words are drawn.
type request struct {
	verb   string
	values map[string]string
}

func parseStep(text string) request {
	words := strings.Fields(text)
	r := request{words[0], map[string]string{}}
	for _, word := range words[1:] {
		key, value, _ := strings.Cut(word, "=")
		r.values[key] = value
	}
	return r
}

func (r request) replica() int { return int(shares(r.values["id"])) }

// verb carries out a step. An error ends the week, except for a refusal and errNothingToDo.
type verb func(*life, context.Context, request) error

// verbs has the steps that are more than one request to a route.
var verbs = map[string]verb{
	"trade":   func(*life, context.Context, request) error { return nil },
	"deposit": (*life).book, "withdraw": (*life).book, "transfer": (*life).book,
	"block": (*life).changeStanding, "unblock": (*life).changeStanding, "participant/remove": (*life).changeStanding,
	"freeze": (*life).changeFreeze, "unfreeze": (*life).changeFreeze,
	"trade/cancel": (*life).bust, "trade/correct": (*life).bust,
	"instrument/import": (*life).importInstrument, "apply": (*life).applyFees, "apply-old-file": (*life).applyOldFile,
	"session/add": (*life).changeLogin, "session/change": (*life).changeLogin, "session/remove": (*life).changeLogin,
	"account/add": (*life).changeLogin, "account/change": (*life).changeLogin, "account/remove": (*life).changeLogin,
	"operator/add": (*life).changeLogin, "operator/remove": (*life).changeLogin,
	"key/add": (*life).changeLogin, "key/remove": (*life).changeLogin,
	"switchover": (*life).switchover, "member/demote": (*life).changeVote, "member/promote": (*life).changeVote,
	"kill": (*life).takeDown, "stop": (*life).takeDown, "start": (*life).start, "stall": (*life).stall,
	"erase": (*life).erase, "damage": (*life).damageDay, "unmount": (*life).unmount, "backup": (*life).backup,
	"upgrade": (*life).upgrade,
}

// clientVerbs has the steps that direct the clients themselves, so no other trading runs meanwhile.
var clientVerbs = map[string]func(*life, context.Context) error{
	"midnight": (*life).midnight, "midnight-with-kill": (*life).midnightWithKill,
	"midnight-without-replicas": (*life).nightWithoutReplicas,
	"new-day":                   (*life).newDay, "end-day": (*life).endDay, "restore": (*life).restoreOvernight,
	"deep-book": (*life).deepBook,
}

// venue is what a seed chooses for the whole week. The fixed plan has the zero value.
type venue struct {
	unscheduled bool // an operator begins the days
	smallTables bool
	archives    bool     // each replica moves its finished days every evening
	quoted      int      // the number of instruments that only one market maker quotes
	auctioned   string   // the instrument that has auctions
	off         []string // the names of the actions that do not happen
}

func (v venue) String() string {
	return fmt.Sprintf("schedule %t, small tables %t, moved days %t, %d instruments for each maker; without %s",
		!v.unscheduled, v.smallTables, v.archives, v.quoted, strings.Join(v.off, ", "))
}

func pick[T any](rng *rand.Rand, from ...T) T { return from[rng.IntN(len(from))] }

// drawVenue switches a quarter of the actions off, so that the others meet more often, and so that
// no action hides the faults of another one in every run.
func drawVenue(rng *rand.Rand) venue {
	v := venue{unscheduled: rng.IntN(2) == 0, smallTables: rng.IntN(3) == 0, archives: rng.IntN(3) == 0,
		quoted: pick(rng, 20, 20, 20, 130), auctioned: busy[1].symbol}
	if v.smallTables {
		v.quoted = 20
	}
	unfit := map[string]bool{"deep book": v.smallTables, "unmount": !v.archives}
	for _, a := range actions {
		if rng.IntN(4) == 0 || unfit[a.name] {
			v.off = append(v.off, a.name)
		}
	}
	return v
}

const actionsPerDay = 4

// drawPlan returns the actions of each day. The last one of a day is its night.
func drawPlan(rng *rand.Rand, v venue, replicas int, upgrade bool) [][]action {
	nights := scheduledNights
	if v.unscheduled {
		nights = operatorsNights
	}
	// Only one replica loses data, so that the others can repair it. Restores use replica 1.
	weak, upgradeDay := 2+rng.IntN(replicas-1), rng.IntN(drawnDays)
	var deck []action
	days := make([][]action, drawnDays)
	for day := range days {
		for n := range actionsPerDay {
			if len(deck) == 0 {
				deck = slices.DeleteFunc(slices.Clone(actions), func(a action) bool { return slices.Contains(v.off, a.name) })
			}
			at := rng.IntN(len(deck))
			a := deck[at]
			deck = slices.Delete(deck, at, at+1)
			a.steps = strings.NewReplacer(
				"$N", fmt.Sprint(day+1, "", n), "$SYMBOL", pick(rng, busy...).symbol, "$FIRM", pick(rng, firms...),
				"$CLIENT", pick(rng, "STEADY", "OUCH", "MAKER", "OMAKER", "COPY"),
				"$REPLICA", fmt.Sprint(1+rng.IntN(replicas)), "$WEAK", fmt.Sprint(weak),
				"$COUNT", fmt.Sprint(1+rng.IntN(idleCustomers)), "$WEEKDAY", pick(rng, "Monday", "Saturday"),
			).Replace(a.steps)
			days[day] = append(days[day], a)
		}
		for id := 1; upgrade && day == upgradeDay && id <= replicas; id++ {
			days[day] = append(days[day], action{steps: fmt.Sprintf("stop id=%d; upgrade id=%[1]d", id)})
		}
		days[day] = append(days[day], pick(rng, nights...))
	}
	return days
}
