package records

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// A Gap is a range of log entries that the records lack.
type Gap struct {
	// First and Last are the indexes of the first and the last missing entry. An unknown index is
	// 0.
	First uint64 `json:"first_entry,omitempty"`
	Last  uint64 `json:"last_entry,omitempty"`
	// From and To are the market's times before and after the gap. An unknown time is zero.
	From time.Time `json:"from,omitzero"`
	To   time.Time `json:"to,omitzero"`
	// Why tells the operator the cause of the gap, and what to do about it.
	Why string `json:"why"`
}

// String describes the gap in a sentence.
func (g Gap) String() string {
	var b strings.Builder
	switch {
	case g.First != 0 && g.Last != 0:
		fmt.Fprintf(&b, "entries %d to %d are missing", g.First, g.Last)
	case g.First != 0:
		fmt.Fprintf(&b, "the entries from %d on are missing", g.First)
	case g.Last != 0:
		fmt.Fprintf(&b, "entries up to %d are missing", g.Last)
	default:
		b.WriteString("the entries are missing")
	}
	if !g.From.IsZero() {
		b.WriteString(", from " + g.From.UTC().Format(time.RFC3339))
	}
	if !g.To.IsZero() {
		b.WriteString(", until " + g.To.UTC().Format(time.RFC3339))
	}
	return b.String() + ": " + g.Why
}

// These texts are the causes and the advice that appear in Gap.Why.
const (
	readTogether = "read another replica's directory with this one: exchange records --dir DIR --dir OTHER"
	giveArchive  = "if they were moved, give the replica that directory (exchange records move -c FILE --to DIR)"
	awaitFetch   = "it fetches them while it runs, but may have to wait for the others' next snapshot"

	whyAway = "this replica was down, and got the state of another one; " + awaitFetch + ". Meanwhile, " + readTogether
	whyNew  = "this replica began after them, with another replica's state or a backup; " + awaitFetch +
		". Meanwhile, " + readTogether + ". Only if the gap stays, and " + giveArchive
	whyNotThere = "this replica has no folder with them; " + giveArchive + ", or name the folder that has them"
	whyNotKept  = "the journal dropped them while no records were kept; " + readTogether
	whyNotFound = "they are not in the directories that were named; also name the folder that they were moved to, " +
		"a backup, or another replica's directory"
)

// asGap returns the gap that a damaged or incomplete part causes.
func (p *part) asGap() Gap {
	return Gap{First: p.First, Last: max(p.First, p.reach()), Why: p.fault + "; a running replica fetches such a day " +
		"from another one. Otherwise replace the day's folder from a backup, or " + readTogether}
}

// maxReasons limits the number of causes that Gap.Why lists.
const maxReasons = 3

// explain returns the gap with its field Why filled in. The parameter failure is the error from
// reading the missing entries, or nil.
func (s *catalog) explain(g Gap, failure error) Gap {
	var reasons []string
	add := func(first, last uint64, why string) {
		if last >= g.First && (g.Last == 0 || first <= g.Last) && !slices.Contains(reasons, why) {
			reasons = append(reasons, why)
		}
	}
	if failure != nil {
		add(g.First, g.First, fmt.Sprintf("%v; %s", failure, readTogether))
	}
	for _, p := range s.parts {
		if p.fault != "" && (failure == nil || p.unreadable != nil) {
			damage := p.asGap()
			add(damage.First, damage.Last, damage.Why)
		}
		if p.Lacks != nil {
			add(p.Lacks.First, p.Lacks.Last, p.Lacks.Why)
		}
	}
	for _, left := range slices.Backward(s.tombstones) {
		isThere := func(p *part) bool { return p.day() == left.MovedTo && (p.unreadable != nil || left.describes(p)) }
		if len(reasons) < maxReasons && left.Last >= g.First && !slices.ContainsFunc(s.parts, isThere) {
			add(left.First, left.Last, left.String())
		}
	}
	if len(reasons) == 0 && s.replica {
		reasons = []string{whyNotThere}
	} else if len(reasons) == 0 {
		reasons = []string{whyNotFound}
	}
	g.Why = strings.Join(reasons[:min(len(reasons), maxReasons)], ". Also, ")
	return g
}
