package week

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
)

// quietRounds is how often all clients must get an answer without a new message in the feed, before
// a request counts as ignored. A mass cancel is executed in pieces, which a ping can overtake.
const quietRounds = 10

// judgeAnswers waits until the exchange has done all that the clients have asked for, or does
// nothing more. Then it judges what each client has got since the last call.
func (l *life) judgeAnswers(ctx context.Context, excuses string) error {
	owed := func(t *trader) bool { return t.line.unanswered() > 0 || len(t.unmet()) > 0 }
	for quiet, number := 0, uint64(0); quiet == 0 || quiet < quietRounds && slices.ContainsFunc(l.traders, owed); quiet++ {
		if err := l.everybody(ctx, (*trader).settle); err != nil {
			return err
		}
		leader, err := l.whole(ctx)
		if err != nil {
			return err
		}
		if leader.FeedNumber != number {
			quiet, number = 0, leader.FeedNumber
		}
	}
	for _, t := range l.traders {
		if n := t.line.unanswered(); n > 0 {
			l.incident(checkAnswers, "%s has no answer to %d requests", t.name, n)
		}
		stray := len(t.unmet()) > 0
		for _, f := range t.judgeStep(excuses) {
			l.incident(f.Check, "%s", f.Text)
		}
		if stray { // The orders must go, or they would cause further findings.
			_, err := l.post(ctx, parseStep("cancel-orders session="+t.name))
			if err := cmp.Or(err, l.everybody(ctx, (*trader).settle)); err != nil {
				return err
			}
		}
	}
	l.judgeCustomer(excuses)
	return nil
}

// unmet returns the client's cancels and reductions that have not taken effect.
func (t *trader) unmet() []demand {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(t.demands), func(d demand) bool { return t.last[d.order.id].open <= d.open })
}

// judgeStep returns the findings in the client's answers, and forgets those answers. Nothing that
// the operator does excuses a cancel or a reduction that fails.
func (t *trader) judgeStep(excuses string) (findings []Finding) {
	unmet := t.unmet()
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, d := range unmet {
		if o := d.order; !t.unsure {
			findings = append(findings, Finding{checkCancels, fmt.Sprintf(
				"order %s [%s, short sale %t] has %d open after %s; last refusal: %s", o.id, o.symbol, o.short,
				t.last[o.id].open, d.request, cmp.Or(t.refusals[massCancel], t.refusals[o.id], "none"))})
		}
	}
	for _, id := range slices.Sorted(maps.Keys(t.refusals)) {
		why := t.refusals[id]
		last, entered := t.last[id]
		switch {
		case t.dropCopy: // It has copies of the others' rejects.
		case entered && last.open == 0 && excused(why, "too late"): // A mass cancel reports in pieces.
		case excused(why, excuses), t.unsure && excused(why, "SendingTime"):
		case t.maker != nil && t.maker.throttled && excused(why, "rate"):
		default:
			findings = append(findings, Finding{checkAnswers,
				fmt.Sprintf("a request of %s [%s] was refused without cause: %s", t.name, id, why)})
		}
	}
	clear(t.refusals)
	t.unsure = false
	t.demands = nil
	return findings
}

func excused(reason, excuses string) bool {
	return excuses != "" && regexp.MustCompile("(?i)"+excuses).MatchString(reason)
}
