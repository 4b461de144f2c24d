package drill

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
)

// Comparison is what two runs of the same drills have in common.
type Comparison struct {
	Schema string          `json:"schema"` // exchange.drill.comparison/v1
	Drills []ComparedDrill `json:"drills"`
	// OnlyA and OnlyB are the scenarios of one run alone.
	OnlyA   []string `json:"only_a"`
	OnlyB   []string `json:"only_b"`
	Verdict string   `json:"verdict"` // pass, or fail: see Worse
}

// ComparedDrill is one scenario of both runs.
type ComparedDrill struct {
	Scenario string   `json:"scenario"`
	Figures  []Figure `json:"figures"`
	// Worse says what B must not do: lose something, or break an objective that A kept.
	Worse []string `json:"worse"`
}

// Figure is a measure in both runs.
type Figure struct {
	Name   string `json:"name"`
	A      int64  `json:"a"` // ns, or a count
	B      int64  `json:"b"`
	Change string `json:"change"` // better, worse, or empty: the same, or nearly
}

// nearly is by how much a time may differ from one run to the next without a reason.
const nearly = 0.1

// Compare says what got better and worse from a to b.
func Compare(a, b *Results) *Comparison {
	c := &Comparison{Schema: "exchange.drill.comparison/v1", Drills: []ComparedDrill{}, OnlyA: []string{}, OnlyB: []string{}, Verdict: "pass"}
	for _, before := range a.Drills {
		after := b.drill(before.Scenario)
		if after == nil {
			c.OnlyA = append(c.OnlyA, before.Scenario)
			continue
		}
		d := compareDrill(before, after)
		if len(d.Worse) > 0 {
			c.Verdict = "fail"
		}
		c.Drills = append(c.Drills, d)
	}
	for _, after := range b.Drills {
		if a.drill(after.Scenario) == nil {
			c.OnlyB = append(c.OnlyB, after.Scenario)
		}
	}
	return c
}

func (r *Results) drill(scenario string) *Report {
	at := slices.IndexFunc(r.Drills, func(d *Report) bool { return d.Scenario == scenario })
	if at < 0 {
		return nil
	}
	return r.Drills[at]
}

func compareDrill(a, b *Report) ComparedDrill {
	d := ComparedDrill{Scenario: a.Scenario, Figures: []Figure{}, Worse: []string{}}
	for _, m := range Measures {
		if !m.measured(a) && !m.measured(b) {
			continue
		}
		f := Figure{Name: m.Name, A: m.of(a), B: m.of(b)}
		if m.Time && (f.A == 0 || f.B == 0) {
			f.Change = "" // only one of them has it
		} else if change := float64(f.B - f.A); change != 0 && (!m.Time || math.Abs(change) > nearly*float64(f.A)) {
			f.Change = "worse"
			if change < 0 {
				f.Change = "better"
			}
		}
		d.Figures = append(d.Figures, f)
		if m.Safety && f.B > 0 && (b.Loss == nil || !b.Safe()) {
			d.Worse = append(d.Worse, fmt.Sprintf("%s: %d", m.What, f.B))
		}
	}
	for _, o := range a.Objectives {
		m, known := measure(o.Name)
		if !known || !o.Kept {
			continue
		}
		switch v := m.of(b); {
		case !m.measured(b):
			d.Worse = append(d.Worse, fmt.Sprintf("objective %s=%s was met, and is not measured now", o.Name, o.LimitText()))
		case v > o.Limit:
			d.Worse = append(d.Worse, fmt.Sprintf("objective %s=%s was met, and is missed now: %s", o.Name, o.LimitText(), m.text(v)))
		}
	}
	// An objective that only B had says nothing about A.
	plain := *b
	plain.Objectives = nil
	onlyObjectives := len(b.Broken()) > 0 && plain.Passed()
	if a.Verdict == "pass" && b.Verdict != "pass" && !onlyObjectives && len(d.Worse) == 0 {
		d.Worse = append(d.Worse, "the drill passed, and fails now")
	}
	return d
}

// Print writes the comparison for people. Counts that are 0 in both runs are left out.
func (c *Comparison) Print(w io.Writer) {
	for _, d := range c.Drills {
		fmt.Fprintf(w, "%-30s %12s %12s\n", d.Scenario, "A", "B")
		for _, f := range d.Figures {
			if f.A == 0 && f.B == 0 {
				continue
			}
			line := fmt.Sprintf("  %-28s %12s %12s  %s", f.Name, f.Text(f.A), f.Text(f.B), f.ChangeText())
			fmt.Fprintln(w, strings.TrimRight(line, " "))
		}
		for _, text := range d.Worse {
			fmt.Fprintf(w, "  ! %s\n", text)
		}
	}
	for _, only := range []struct {
		in        string
		scenarios []string
	}{{"A", c.OnlyA}, {"B", c.OnlyB}} {
		for _, s := range only.scenarios {
			fmt.Fprintf(w, "%s is only in %s\n", s, only.in)
		}
	}
	fmt.Fprintln(w, c.Verdict)
}

// Text writes a value of the figure with its unit; - where there is none.
func (f Figure) Text(v int64) string {
	m, _ := measure(f.Name)
	if m.Time && v == 0 {
		return "-"
	}
	return m.text(v)
}

// ChangeText says by how much it changed.
func (f Figure) ChangeText() string {
	if f.Change == "" || f.A == 0 {
		return f.Change
	}
	return fmt.Sprintf("%+.0f %%  %s", 100*float64(f.B-f.A)/float64(f.A), f.Change)
}
