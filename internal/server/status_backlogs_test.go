package server

import (
	"slices"
	"testing"
	"time"

	"exchange/internal/replicaapi"
)

func TestTheStatusSaysHowLongAnInstrumentHasBeenBusy(t *testing.T) {
	before := []replicaapi.BusyInstrument{{Symbol: "OLD", Lasted: time.Hour}, {Symbol: "ABC", Lasted: 4 * time.Second}}
	busy := []replicaapi.BusyInstrument{{Symbol: "ABC", Participant: "FIRMA", Queued: 9}, {Symbol: "NEW", Queued: 1}}
	addBusyTimes(busy, before, time.Second)
	want := []string{"ABC is busy with orders of FIRMA, and has been for 5s; 9 in its queue", "NEW is busy; 1 in its queue"}
	if got := (replicaapi.BusyStatus{Instruments: 2, Longest: busy}).Lines(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
