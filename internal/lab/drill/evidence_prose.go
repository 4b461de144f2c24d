package drill

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"exchange/consensus/replica"
	"exchange/internal/machine"
)

// The paragraphs of a report. A saved report of an earlier release lacks some facts, and its
// sentences then leave them out.

// mostDescribed is the largest number of scenarios whose faults the summary explains.
const mostDescribed = 3

// summary says when and where what was tested, and with which result.
func (r *Results) summary() string {
	return sentences(r.whenAndWhere(), r.whatWasDone(), r.load(), r.recoveryTime(), r.recoveryPoint(),
		r.moneyWarning(), r.verdictSentence())
}

func (r *Results) whenAndWhere() string {
	opening := "This drill tested "
	if !r.At.IsZero() {
		took := int64(0)
		for _, d := range r.Drills {
			took += d.Took
		}
		length := " of " + seconds(took)
		if slices.ContainsFunc(r.Drills, (*Report).Unfinished) { // Such a scenario has no duration.
			length = ""
		}
		opening = fmt.Sprintf("On %s UTC, a failover drill%s tested ", dateAndTime(r.At), length)
	}
	where := r.distinct(func(d *Report) string {
		if d.Cluster != "" {
			return d.runningCluster()
		}
		return fmt.Sprintf("%s in a test cluster of %d replicas%s", cmp.Or(r.Version, "the exchange"), d.Replicas,
			prefixed(", all on the host ", r.Hostname))
	})
	return opening + enumerate(where) + "."
}

// runningCluster names a running cluster with its replicas' hosts and versions.
func (r *Report) runningCluster() string {
	var hosts, versions []string
	for _, m := range r.Members {
		hosts = appendNew(hosts, m.Host)
		versions = appendNew(versions, m.Version)
	}
	return fmt.Sprintf("the running cluster %s: %d replicas%s%s", r.Cluster, r.Replicas,
		prefixed(" of exchange ", enumerate(versions)), prefixed(" on ", enumerate(hosts)))
}

func (r *Results) whatWasDone() string {
	var all []string
	for _, d := range r.Drills {
		text := d.Scenario
		if !d.Unfinished() {
			text = counted(d.Runs, "run") + " of " + text
		}
		if what := d.description(); what != "" && len(r.Drills) <= mostDescribed {
			text += " (" + what + ")"
		}
		all = append(all, text)
	}
	return "It consisted of " + enumerate(all) + "."
}

// description says what the scenario does, or is empty if this program does not know it.
func (r *Report) description() string {
	at := slices.Index(ScenarioNames(), r.Scenario)
	if at < 0 {
		return ""
	}
	return Scenarios[at].Short
}

func (r *Results) load() string {
	var most Report
	for _, d := range r.Drills {
		most.Clients, most.OUCHClients = max(most.Clients, d.Clients), max(most.OUCHClients, d.OUCHClients)
		most.RESTClients = max(most.RESTClients, d.RESTClients)
		most.Rate, most.Window = max(most.Rate, d.Rate), max(most.Window, d.Window)
	}
	rate := ""
	if most.Rate > 0 {
		rate = fmt.Sprintf(", each with up to %d requests per second", most.Rate)
	} else if most.Window > 0 {
		rate = ", each as fast as its answers came"
	}
	upTo := ""
	if len(r.distinct((*Report).ClientsText)) > 1 {
		upTo = "up to "
	}
	return "The load came from " + upTo + most.ClientsText() + rate + "."
}

// ClientsText counts the clients.
func (r *Report) ClientsText() string {
	all := []string{fmt.Sprint(r.Clients, " FIX")}
	if r.OUCHClients > 0 {
		all = append(all, fmt.Sprint(r.OUCHClients, " OUCH"))
	}
	if r.RESTClients > 0 {
		all = append(all, fmt.Sprint(r.RESTClients, " REST"))
	}
	if r.Clients+r.OUCHClients+r.RESTClients == 1 {
		return "1 FIX client"
	}
	return enumerate(all) + " clients"
}

// slowest returns the drill with the longest failover time, or nil if none was measured.
func (r *Results) slowest() (worst *Report) {
	longest := int64(0)
	for _, d := range r.Drills {
		if took := d.failover().Max; took > longest {
			worst, longest = d, took
		}
	}
	return worst
}

func (r *Results) recoveryTime() string {
	worst := r.slowest()
	if worst == nil {
		return "No failover time (RTO) was measured."
	}
	text := "The failover time (RTO), for which a client could not trade, was at most " +
		milliseconds(worst.failover().Max) + ", counting every client of the drill"
	switch {
	case len(r.Drills) == 1:
		return text + ", and its median was " + milliseconds(worst.failover().P50) + "."
	case len(r.Drills) > mostDescribed:
		return text + ", and was longest in " + worst.Scenario + "."
	}
	var each []string
	for _, d := range r.Drills {
		if took := d.failover(); took.Max > 0 {
			each = append(each, fmt.Sprintf("up to %s in %s (median %s)", milliseconds(took.Max), d.Scenario, milliseconds(took.P50)))
		}
	}
	return text + ": " + enumerate(each) + "."
}

func (r *Results) recoveryPoint() string {
	if len(r.checks()) == 0 {
		return "No order was checked, so the data loss (RPO) is unknown."
	}
	text := fmt.Sprintf("The data loss (RPO) was %d of %d acknowledged orders.",
		r.sum(func(d *Report) int { return int(d.lost()) }), r.sum(func(d *Report) int { return d.Acknowledged }))
	for _, d := range r.Drills {
		if d.Loss != nil && d.lost() > 0 {
			text += fmt.Sprintf(" In %s, the oldest lost order was acknowledged %.1f ms before the power cut, "+
				"and durability %s allows %s.", d.Scenario, float64(d.Loss.Oldest)/1e6, d.Durability, milliseconds(d.Loss.Allowed))
		}
	}
	return text
}

func (r *Results) moneyWarning() string {
	return sentences(r.distinct(func(d *Report) string {
		if d.RealCurrency == "" {
			return ""
		}
		return fmt.Sprintf("Warning: the drill's instrument %s trades in real %s, and not in play money.", d.Symbol, d.RealCurrency)
	})...)
}

func (r *Results) verdictSentence() string {
	outcome := r.Outcome()
	if outcome == "pass" {
		return "Verdict: pass, because every check held."
	}
	var causes []string
	for _, d := range r.Drills {
		switch {
		case d.Outcome() == "pass":
		case d.Outcome() == unfinished:
			causes = append(causes, d.Scenario+" ended early")
		case d.Unfinished():
			why := strings.ReplaceAll(strings.Join(d.Faults, "\n"), "\n", "; ")
			causes = append(causes, fmt.Sprintf("%s ended early (%s)", d.Scenario, why))
		default:
			causes = append(causes, fmt.Sprintf("%s failed (%s)", d.Scenario, strings.Join(d.violations(), "; ")))
		}
	}
	return fmt.Sprintf("Verdict: %s%s.", outcome, prefixed(", because ", enumerate(causes)))
}

// method says how the drill works and measures, and what it does not show.
func (r *Results) method() []string {
	all := []string{
		"The exchange runs as several processes, the replicas, which all have the whole market. One of them, " +
			"the leader, puts the orders in sequence, and commits each when a majority has it. The drill's clients " +
			"enter, replace and cancel orders all the time. Each run injects a fault or makes a planned change at a random " +
			"moment, and ends when all replicas work again (full redundancy). At the end, the clients cancel their " +
			"open orders, and the drill compares what they were told with the market data feed and the replicas.",
		"The failover time is the measured recovery time (RTO). It is taken for each client in each run, " +
			"from the fault to the client's first answer from the new leader, and includes a logon at another replica. " +
			"It also includes the wait until the client's next order is due. If a scenario needs no new leader, " +
			"it is the client's longest time without a report. A slow answer after that moment counts as latency. " +
			"The verdict judges a time only against an objective that was set with --slo. The data loss is the measured recovery point (RPO): " +
			"the orders that the exchange acknowledged, and later did not know.",
		r.clientMethod(),
		sentences(r.distinct((*Report).scope)...),
		sentences(r.busyHost(), "This report states measurements. It does not certify compliance with any regulation."),
	}
	return slices.DeleteFunc(all, func(paragraph string) bool { return paragraph == "" })
}

func (r *Results) clientMethod() string {
	text := "FIX, OUCH and REST are protocols for orders. The drill's FIX and OUCH clients use the exchange's " +
		"Go package connect. Other clients, such as stock FIX engines, " +
		"leave a frozen or unreachable replica only after their own timeout, which this drill does not measure."
	if r.sum(func(d *Report) int { return d.RESTClients }) == 0 {
		return text
	}
	return text + " REST clients take part only in the scenarios that name them. A REST client sends at a tenth of the rate, so its failover time is the longest wait " +
		"of a request at the fault, with its retries at other replicas."
}

// scope says what a drill in this kind of cluster does not show.
func (r *Report) scope() string {
	if r.Cluster == "" {
		return "Each scenario had a new test cluster. Its replicas and clients shared one host, " +
			"so the times include no real network, and no host or site was lost."
	}
	return fmt.Sprintf("The drill traded only the instrument %s, through sessions of its own. It checked its own orders, "+
		"the feed and the replicas' states, but not the matching rules or the orders of others.", r.Symbol)
}

// busyHost returns a sentence about the worst load of other programs during the drills, or "".
func (r *Results) busyHost() string {
	var worst machine.HostUse
	for _, d := range r.Drills {
		if h := d.Host; h != nil && h.Others+h.Stolen > worst.Others+worst.Stolen {
			worst = *h
		}
	}
	if warning := HostWarning(&worst); warning != "" {
		return "Note that " + warning + "."
	}
	return ""
}

// acknowledgedWhen says what each durability requires before an order is acknowledged.
var acknowledgedWhen = map[string]string{
	replica.DurabilityNone:    "in the memory of a majority, and is never written to a disk",
	replica.DurabilityMemory:  "in the memory of a majority",
	replica.DurabilityOneDisk: "in the memory of a majority and on one disk",
	replica.DurabilityDisk:    "on the disks of a majority",
}

// introduction says what a scenario did, and to which cluster.
func (r *Report) introduction() string {
	what := ""
	if text := r.description(); text != "" {
		what = "In each run: " + text + "."
	}
	cluster := fmt.Sprintf("The cluster had %d replicas, the transport %s, and durability %s%s.", r.Replicas, r.Provider,
		r.Durability, prefixed(": an acknowledged order is ", acknowledgedWhen[r.Durability]))
	if r.TLS {
		cluster += " It used TLS between the replicas and at its FIX and OUCH ports, but not for REST or the feed."
	}
	if r.Unfinished() {
		return sentences(what, cluster, "The scenario did not finish, and has no figures.")
	}
	where := "were spread over all replicas"
	if r.Gateways > 0 {
		where = "were connected to " + counted(r.Gateways, "additional non-voter")
	} else if r.Serve != ServeAll {
		where = "were connected to the leader"
	}
	if r.RingClients > 0 {
		where += fmt.Sprintf(", %d of them through shared memory", r.RingClients)
	}
	remark := ""
	if r.Loss != nil {
		remark = "They ended at the power cut, so a new client measured the failover time."
	} else if r.Light {
		remark = fmt.Sprintf("To save memory, they sent 1/%d of their rate while a replica returned.", slowShare)
	}
	began := ""
	if !r.Began.IsZero() {
		began = " began on " + dateAndTime(r.Began) + " UTC, and"
	}
	return sentences(what, cluster, fmt.Sprintf("Its %s %s.", r.ClientsText(), where), remark,
		fmt.Sprintf("The scenario%s took %s.", began, seconds(r.Took)))
}

// distinct returns a text of each drill, without empty and repeated ones.
func (r *Results) distinct(of func(*Report) string) (all []string) {
	for _, d := range r.Drills {
		all = appendNew(all, of(d))
	}
	return all
}

func appendNew(all []string, text string) []string {
	if text == "" || slices.Contains(all, text) {
		return all
	}
	return append(all, text)
}

// sentences joins the sentences that are not empty.
func sentences(all ...string) string {
	return strings.Join(slices.DeleteFunc(all, func(s string) bool { return s == "" }), " ")
}

// enumerate writes a list like "a, b and c".
func enumerate(all []string) string {
	last := len(all) - 1
	if last < 1 {
		return cmp.Or(all...)
	}
	return strings.Join(all[:last], ", ") + " and " + all[last]
}

// prefixed puts a prefix in front of a text, unless the text is empty.
func prefixed(prefix, text string) string {
	if text == "" {
		return ""
	}
	return prefix + text
}

func counted(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
