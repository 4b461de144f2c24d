package epoch

import (
	"cmp"
	"fmt"
	"strings"

	"exchange/rdmaio"
)

// Why returns the reason why the cluster does not continue by itself, and what the operator can do.
// It returns "" if the member is running, or the cluster is about to continue.
func (m *Member) Why() string {
	if m.runs || m.Enough() {
		return ""
	}
	if m.missedTakeOver() {
		return fmt.Sprintf("replicas %v have taken over, and this replica waits for an answer from one of them",
			m.newest.Seats)
	}
	if why := m.whySeats(); why != "" {
		return why
	}
	var missing []string
	answering := m.answering()
	policy := policyOf(answering)
	say := func(id int, what string) { missing = append(missing, fmt.Sprintf("replica %d %s", id, what)) }
	voters := m.presentVoters()
	for id := 1; id <= rdmaio.MaxNodes; id++ {
		if !voters.Has(id) {
			continue
		}
		i, answers := m.Peer(id)
		if id == m.cfg.ID {
			i, answers = m.Info(), true
		}
		switch at, apart := m.apart[id]; {
		case apart && m.tick-at <= fresh && m.strangers[id].at == at:
			say(id, "belongs to another cluster")
		case apart && m.tick-at <= fresh, answers && i.Lives && m.record.Begun.after(i.Begun):
			say(id, "has continued the cluster in another way than this replica")
		case !answers:
			say(id, "does not answer")
		case i.Lives && id != m.cfg.ID:
			say(id, "reports a running cluster that this replica has not joined yet")
		case m.record.Begun.Number == 0:
		case i.Stale || i.Counts && outdated(id, i, answering):
			say(id, "has an old copy of its journal (its disk has lost entries, it has used another directory, "+
				"or it ran with durability none since)")
		case !i.Counts && i.Last.Index > 0:
			say(id, "has a journal that is not part of this cluster, such as a restored backup")
		case !i.Counts:
			say(id, "has an empty directory")
		case i.Broken && policy == Memory:
			say(id, "may lack its last entries, because its host lost power, or it ran with durability none since")
		}
	}
	text := cmp.Or(strings.Join(missing, ", "),
		"some replicas answer too late, or from a directory that has been replaced")
	if m.allGone() {
		return "this replica ran before, its journal is gone or it had none, and no other one that answers has any. " +
			"Mount the disk with the journals or correct journal.dir, " +
			"restore a backup" + m.hint("restore") + ", or start the replicas that have theirs. " +
			"To begin a new cluster without the orders, start all with --found"
	}
	if m.record.Begun.Number == 0 && m.cfg.Found {
		return fmt.Sprintf("this replica has an empty directory, and %s. "+
			"A new cluster needs a majority of the voters %v. Start them with --found too. "+
			"If the members have changed, give each voter a complete file with the present members", text, voters)
	}
	if m.record.Begun.Number == 0 {
		return fmt.Sprintf("this replica has an empty directory, and %s. "+
			"Start the others: a new cluster begins when all members answer. "+
			"If one cannot, and the cluster has never run, start this replica with --found", text)
	}
	need := map[Policy]string{
		Memory:  "the complete journals of all replicas (durability memory)",
		OneDisk: "the journals of all replicas (durability one-disk)",
		Disk:    "the journals of a majority (durability disk)",
	}
	choice := "choose the replica to continue from" + m.hint("recover")
	if !majorityOf(voters, idsOf(answering)) {
		choice = "if they are lost for good, let the others take over" + m.hint("recover")
	}
	return fmt.Sprintf("no majority runs. To continue without losing anything, the cluster needs %s, but %s. "+
		"Start or repair these replicas, or %s", need[policy], text, choice)
}

// hint names a command of Config.Tool in parentheses. It returns "" if there is no such program.
func (m *Member) hint(command string) string {
	if m.cfg.Tool == "" {
		return ""
	}
	return " (" + m.cfg.Tool + " " + command + ")"
}
