package records

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Gap is a part of the history that the records lack.
type Gap struct {
	// First and Last are its entries; 0: not known.
	First uint64 `json:"first_entry,omitempty"`
	Last  uint64 `json:"last_entry,omitempty"`
	// From and To are the times around it; zero: not known.
	From time.Time `json:"from,omitzero"`
	To   time.Time `json:"to,omitzero"`
	Why  string    `json:"why"` // and what to do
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

// Reasons for gaps.
const (
	readTogether = "read another replica's directory with this one: exchange records --dir DIR --dir OTHER"
	giveArchive  = "if they were moved, give the replica that directory (exchange records move -c FILE --to DIR)"

	whyAway     = "this replica was down, and got the state of another one; " + readTogether
	whyNew      = "this replica began after them, with another replica's state or a backup; " + giveArchive + ", or " + readTogether
	whyNotThere = "this replica has no folder with them; " + giveArchive + ", or also name the folder that has them with --dir"
	whyNotKept  = "the journal dropped them while no records were kept; " + readTogether
	whyNotFound = "they are not in the directories that were named; also name the folder that they were moved to, " +
		"a backup, or another replica's directory"
)

// asGap describes a part that has a fault.
func (p *part) asGap() Gap {
	return Gap{First: p.First, Last: max(p.First, p.reach()), Why: p.fault + "; a running replica fetches such a day " +
		"from another one. Otherwise replace the day's folder from a backup, or " + readTogether}
}

// maxReasons bounds the reasons that one gap gives.
const maxReasons = 3

// explain says why the entries of a gap are missing. failure is the error of reading them, or nil.
func (s *shelf) explain(g Gap, failure error) Gap {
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
	for _, left := range slices.Backward(s.gone) {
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
