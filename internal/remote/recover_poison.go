package remote

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"exchange/consensus/replica"
)

// addDecisions adds the commands that a member has set aside.
func (r *Recovery) addDecisions(decisions []replica.Poison) {
	for _, p := range decisions {
		if !slices.Contains(r.CommandsSetAside, p) {
			r.CommandsSetAside = append(r.CommandsSetAside, p)
		}
	}
	slices.SortFunc(r.CommandsSetAside, func(a, b replica.Poison) int { return cmp.Compare(a.SetAside, b.SetAside) })
}

// SetCommandAside sets the command of a poisoned entry aside, and waits until the cluster runs, or
// waits for something else. without lists the voters that need not answer.
func (r *Recovery) SetCommandAside(ctx context.Context, entry uint64, operator string, without []int) (*Recovery, error) {
	ctx, cancel := context.WithTimeout(ctx, recoverPatience)
	defer cancel()
	decision, err := replica.SetCommandAside(ctx, r.on, entry, operator, without)
	if err != nil {
		return nil, fmt.Errorf("nothing was set aside: %w", err)
	}
	// No voter waits before the entry then, so the decision alone may not let the cluster run.
	atStandby := !slices.ContainsFunc(r.Members, func(m replica.Standing) bool { return m.Poison != nil })
	for waited := 0; ; {
		r, _ = surveyMembers(ctx, r.on, r.cfg) // the first look has reported an error
		if r.Lives || atStandby && r.Best != nil && r.Member(r.Best.From).Last.Index >= entry {
			return r, nil
		}
		why := r.waitsAfter(decision)
		waited++
		if why == "" {
			waited = 0
		} else if waited >= endedLooks {
			return r, fmt.Errorf("the command of entry %d is set aside, but the cluster does not run yet: %s. "+
				"Run exchange recover again", entry, why)
		}
		select {
		case <-ctx.Done():
			return r, fmt.Errorf("the command of entry %d is set aside, but the cluster does not run yet; see exchange status: %w",
				entry, ctx.Err())
		case <-time.After(recoverLook):
		}
	}
}

// waitsAfter says what keeps the members from continuing after a decision; empty: nothing lasting.
func (r *Recovery) waitsAfter(decision replica.Poison) (why string) {
	for _, m := range r.All() {
		if m.Poison != nil && m.Poison.Chain != decision.Chain {
			return m.Waits
		}
	}
	for _, m := range r.All() {
		switch {
		case m.Poison != nil, m.Running && m.Waits == "":
			return ""
		case m.Waits != "":
			why = m.Waits
		case m.Late && why == "":
			why = fmt.Sprintf("replica %d does not answer in time", m.ID)
		case !m.Running && why == "":
			why = fmt.Sprintf("replica %d does not run", m.ID)
		}
	}
	return why
}
