package market

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// expandFirms replaces a table with a count by that many firms, with numbers after their name.
func (f *File) expandFirms() error {
	var all []Firm
	for i, table := range f.tables {
		for _, name := range table.names(f.digitsOf(i)) {
			switch {
			case len(all) == maxFirms:
				return fmt.Errorf("[[firms]]: there are more than %d", maxFirms)
			case ownFirm.MatchString(name):
				return fmt.Errorf("[[firms]]: the demo uses the name %s itself; choose another", name)
			case slices.ContainsFunc(all, func(other Firm) bool { return strings.EqualFold(other.Name, name) }):
				return fmt.Errorf("[[firms]]: %s appears twice; name each once", name)
			}
			firm := table
			firm.Name, firm.Count = name, nil
			all = append(all, firm)
		}
	}
	f.Firms = all
	return nil
}

// names returns the names of a table's firms, whose numbers have at least so many digits.
func (firm *Firm) names(digits int) []string {
	if firm.Count == nil {
		return []string{firm.Name}
	}
	names := make([]string, *firm.Count)
	for i := range names {
		names[i] = fmt.Sprintf("%s%0*d", firm.Name, digits, i+1)
	}
	return names
}

// usualDigits is how many digits the highest number of a table has.
func (firm *Firm) usualDigits() int {
	if firm.Count == nil {
		return 0
	}
	return len(strconv.Itoa(*firm.Count))
}

// digitsOf returns how many digits the numbers of a table have. A new table has as many as its
// count. Later the table keeps the spelling that names most of the market's firms, so that a tenth
// team does not turn TEAM1 into TEAM01.
func (f *File) digitsOf(index int) int {
	table, ofOthers := &f.tables[index], map[string]bool{}
	if table.Count == nil || len(f.Record.Members) == 0 {
		return table.usualDigits()
	}
	for i := range f.tables {
		if i == index {
			continue
		}
		for _, name := range f.tables[i].names(f.tables[i].usualDigits()) {
			ofOthers[name] = true
		}
	}
	known := func(digits int) (score int) {
		for _, name := range table.names(digits) {
			switch member := f.Record.Members[name]; {
			case member == nil || ofOthers[name]:
			case member.Standing == Present:
				score += maxFirms // more than all firms that have left
			default:
				score++
			}
		}
		return score
	}
	best := table.usualDigits()
	for digits := 1; digits <= len(strconv.Itoa(maxFirms)); digits++ {
		if known(digits) > known(best) {
			best = digits
		}
	}
	return best
}
