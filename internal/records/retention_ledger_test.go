package records

import (
	"testing"
	"time"
)

func TestAMarketWithFundsIsToldWhenItsLedgerGoes(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r := v.replicas[0]
	v.days(3, 50)
	v.snapshot()
	look := func(funds bool) *LedgerLoss {
		r.keeper.SetHasFunds(funds)
		r.keeper.Trim()
		return r.keeper.Status().LedgerLoss
	}
	if loss := look(true); loss != nil {
		t.Fatalf("too early: %+v", loss)
	}
	due := r.keeper.Status().NextRemoval
	v.now = due.Add(-warnAhead + time.Minute)
	if loss := look(false); loss != nil {
		t.Fatalf("without funds: %+v", loss)
	}
	loss := look(true)
	if loss == nil || loss.Day != "DAY1" || !loss.At.Equal(due) || len(r.logged("--audit-log")) != 1 {
		t.Fatalf("for its age: %+v, %v", loss, r.log)
	}

	r.policy.Days = 1000
	r.policy.MaxBytes = r.keeper.Status().Bytes * 16 / 10 // less than three more days fit
	r.restart()
	loss = look(true)
	if loss == nil || r.keeper.Status().NearlyFull || !loss.At.After(v.now.Add(oneDay)) {
		t.Errorf("for space: %+v, %v", loss, r.log)
	}
}
