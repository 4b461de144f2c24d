package main

import (
	"fmt"
	"io"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/replicaapi"
)

// heldTooLong is how long the leader's answers may wait for disks before `status` fails. A busy
// disk that works can take a second or two for one sync.
const heldTooLong = 3 * time.Second

// errHeld returns the error for a leader that has acknowledged nothing for the given time.
func errHeld(held time.Duration) error {
	return fmt.Errorf("no order has been acknowledged for %v, because too few disks store them: "+
		"start the replicas that are down, and check the journals' disks", held.Round(time.Second))
}

// printHungDisks names the replicas whose journal stores nothing.
func printHungDisks(out io.Writer, s cluster.Survey) {
	for id, st := range s.Answers() {
		if st.DiskHung == 0 {
			continue
		}
		problem := replicaapi.HungDiskText(st.DiskHung)
		text := fmt.Sprintf("replica %d: %s. Check the disk", id, problem)
		if !st.NonVoter {
			text += ", and stop no other voter meanwhile"
		}
		fmt.Fprintln(out, colours(out).red(folded(out, text)))
	}
}
