package week

import (
	"slices"
	"testing"
)

func checksOf(findings []Finding) (names []string) {
	for _, f := range findings {
		names = append(names, f.Check)
	}
	return names
}

func TestAnswersOfAStep(t *testing.T) {
	for _, c := range []struct {
		name, refusal, excuses string
		open, demanded         int64
		want                   []string
	}{
		{"a cancel works", "", "", 0, 0, nil},
		{"a cancel is ignored", "", "", 20, 0, []string{checkCancels}},
		{"a cancel comes after the fill", "too late to cancel", "", 0, 0, nil},
		{"a halt refuses a replacement", "instrument is halted", "halted", 20, 20, nil},
		{"a halt refuses a reduction", "instrument is halted", "halted", 20, 1, []string{checkCancels}},
		{"there is no halt", "instrument is halted", "", 20, 20, []string{checkAnswers}},
		{"there is no rate limit", "Message rate exceeded", "halted", 20, 20, []string{checkAnswers}},
	} {
		m := lifeOf(1).makers()[1]
		m.received(report{kind: execNew, order: "q", open: c.open})
		m.demands = []demand{{&order{id: "q"}, c.demanded, "a request"}}
		if c.refusal != "" {
			m.refuse("q", c.refusal)
		}
		if got := m.judgeStep(c.excuses); !slices.Equal(checksOf(got), c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
		if again := m.judgeStep(""); again != nil {
			t.Errorf("%s: the next step has %v", c.name, again)
		}
	}
}

func TestALaterCancelExcusesNoRefusal(t *testing.T) {
	m := lifeOf(1).makers()[1]
	m.received(report{kind: execNew, order: "q", open: 20})
	m.refuse("q", "instrument is halted")
	m.received(report{kind: execCancelled, order: "q"})
	m.refuse("q", "too late to cancel")
	if got := m.judgeStep(""); !slices.Equal(checksOf(got), []string{checkAnswers}) {
		t.Errorf("got %v", got)
	}
}

func TestEachViewMustHaveATradeCancel(t *testing.T) {
	f := agreeing()
	f.busted = []uint64{2}
	got := checksOf(f.verdict())
	for _, check := range []string{checkFeed, checkExport, checkClients, checkCopies, checkREST} {
		if !slices.Contains(got, check) {
			t.Errorf("no view has the cancel, but %s is not among %v", check, got)
		}
	}
}

func TestAuditLogNeedsValuesAndNoSecret(t *testing.T) {
	o := office{done: []audited{{"op1", "apply", []string{"ANN", "0.2%"}}}, secrets: []string{"WORD"}}
	for _, c := range []struct {
		operator, text string
		findings       int
	}{{"op1", "ANN 0.2%", 0}, {"op1", "ANN", 1}, {"op2", "ANN 0.2%", 1}, {"op1", "ANN 0.2% WORD", 1}} {
		row := csvRow{"operator": c.operator, "action": "apply", "refused": "false", "text": c.text}
		if got := o.judgeAudit([]csvRow{row}); len(got) != c.findings {
			t.Errorf("%v: got %q", c, got)
		}
		if got := o.judgeAudit([]csvRow{row, row}); len(got) <= c.findings {
			t.Errorf("%v twice: got %q", c, got)
		}
	}
}

func TestALogMustHaveNoSecret(t *testing.T) {
	l := lifeOf(1)
	l.traders[0].password = "WORD"
	for log, want := range map[string]int{"started\n": 0, "554=WORD": 1, "started\nGet /members?list&proof=7": 2} {
		if got := l.lineWithSecret(log); got != want {
			t.Errorf("%q: got line %d, want %d", log, got, want)
		}
	}
}

func TestACancelMustEndItsOwnOrder(t *testing.T) {
	for ended, want := range map[uint64]int{7: 0, 8: 1} {
		j := judge{facts: new(facts)}
		j.judgeOrder(new(order), []report{{kind: execNew, orderID: 7, open: 1}, {kind: execCancelled, orderID: ended}})
		if len(j.findings) != want {
			t.Errorf("the cancel of order 7 ends order %d: got %v", ended, j.findings)
		}
	}
}

func TestTheFirstFindingOfEachShapeIsKept(t *testing.T) {
	l := lifeOf(1)
	l.beginStep("halt")
	l.agree(checkLists, "replica 1", []string{"b", "a"}, "the export", []string{"a", "b"})
	l.agree(checkLists, "replica 2", []string{"a"}, "the export", []string{"a", "b"})
	l.beginStep("resume")
	l.agree(checkLists, "replica 3", nil, "the export", []string{"a"})
	l.agree(checkLists, "replica 3", []string{"a", "a"}, "the export", []string{"a"})
	l.keepFindings()
	want := []Finding{
		{checkLists, "step 1: replica 2: 1 items; the export: 2; missing: [b]"},
		{checkLists, "step 2: replica 3: 2 items; the export: 1; too many: [a]"},
	}
	if !slices.Equal(l.findings, want) {
		t.Errorf("got %v", l.findings)
	}
}
