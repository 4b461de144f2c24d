package backup

import (
	"fmt"
	"slices"
	"strings"
)

// Fault is a place that is missing or damaged, or a file that does not belong to the others.
type Fault struct {
	File   string
	Offset int64
	Found  string
	// First and Last are the entries that cannot be read; 0: the fault has none.
	First, Last uint64
	// InSegment: the journal's own check has found it.
	InSegment bool
	// InArchive: Options.AllowGaps passes over it.
	InArchive bool
}

func (f Fault) String() string {
	if f.Offset == 0 {
		return fmt.Sprintf("%s: %s", f.File, f.Found)
	}
	return fmt.Sprintf("%s, byte %d: %s", f.File, f.Offset, f.Found)
}

// Findings is what the checks of a directory have found.
type Findings struct {
	Faults []Fault
	// Warnings name what is missing by choice, and what could not be checked.
	Warnings []string
}

func (f *Findings) fault(file, format string, values ...any) {
	f.Faults = append(f.Faults, Fault{File: file, Found: fmt.Sprintf(format, values...)})
}

func (f *Findings) warn(format string, values ...any) {
	f.Warnings = append(f.Warnings, fmt.Sprintf(format, values...))
}

// warnOnce adds a warning, unless the manifest has it.
func (f *Findings) warnOnce(warning string) {
	if !slices.Contains(f.Warnings, warning) {
		f.Warnings = append(f.Warnings, warning)
	}
}

// NotWhole is the error of a directory with faults.
type NotWhole struct {
	Dir    string
	Kind   Kind
	Faults []Fault
}

// faultsShown bounds the faults that an error lists.
const faultsShown = 10

func (e *NotWhole) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s is incomplete or damaged:\n", e.Dir)
	onlyArchive := true
	for i, f := range e.Faults {
		onlyArchive = onlyArchive && f.InArchive
		if i < faultsShown {
			fmt.Fprintf(&b, "  %s\n", f)
		}
	}
	if more := len(e.Faults) - faultsShown; more > 0 {
		fmt.Fprintf(&b, "  and %d more, which exchange journal verify lists\n", more)
	}
	if e.Kind == Replica {
		b.WriteString("Take the backup at another replica, and check this one's disk.")
	} else {
		b.WriteString("Copy the backup again from its source, or use another one.")
	}
	if onlyArchive {
		b.WriteString(" To continue without these older reports, feed messages or records, add --allow-gaps.")
	}
	return b.String()
}
