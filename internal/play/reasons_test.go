package play

import (
	"slices"
	"testing"

	"exchange/ouch"
)

func TestAHaltIsReportedOnlyIfTheFlowNeverTraded(t *testing.T) {
	halted, collar := marketReason(ouch.RejectHalted), marketReason(ouch.RejectCollar)
	r := Result{RejectedFor: map[string]int{halted: 5, collar: 1}}
	if got := r.LastingReasons(); !slices.Equal(got, []string{halted, collar}) {
		t.Errorf("without an accepted order: %q", got)
	}
	r.Accepted = 1
	if got := r.LastingReasons(); !slices.Equal(got, []string{collar}) {
		t.Errorf("after an accepted order: %q", got)
	}
}
