package health

import (
	"fmt"
	"time"

	"exchange/internal/replicaapi"
)

// heldTooLong is how long the leader's answers may wait for disks before `status` fails. A busy
// disk that works can take a second or two for one sync.
const heldTooLong = 3 * time.Second

// Held returns an error if the leader has acknowledged nothing for too long.
func (s *Survey) Held() error {
	leader := s.Status(s.Leader)
	if leader == nil || leader.HeldFor < heldTooLong {
		return nil
	}
	return fmt.Errorf("no order has been acknowledged for %v, because too few disks store them: "+
		"start the replicas that are down, and check the journals' disks", leader.HeldFor.Round(time.Second))
}

// disksFull says why the leader refuses new orders, and what to do.
const disksFull = "new orders are refused, because too few voters have records.keep_free_bytes free. " +
	"Cancels still work. Free the journals' disks, and trading resumes by itself"

// printRefusedOrders raises an alarm if the leader refuses new orders for lack of disk space.
func printRefusedOrders(out *report, s Survey) {
	if leader := s.Status(s.Leader); leader != nil && leader.DisksFull {
		out.alarm(disksFull)
	}
}

// printHungDisks names the replicas whose disk has failed, or whose journal was repaired lately.
func printHungDisks(out *report, s Survey) {
	for id, st := range s.Answers() {
		switch problem, repaired := DiskTexts(st); {
		case problem != "" && st.NonVoter:
			out.alarm(fmt.Sprintf("replica %d: %s. Check the disk", id, problem))
		case problem != "":
			out.alarm(fmt.Sprintf("replica %d: %s. Check the disk, and stop no other voter meanwhile", id, problem))
		case repaired != "":
			out.warn(fmt.Sprintf("replica %d: %s. Check the disk, and what else changes its files", id, repaired))
		}
	}
}

// DiskTexts tells an operator why a replica's disk counts as failed, and which damage to its
// journal it has repaired lately. Each text is "" if there is nothing to tell.
func DiskTexts(s *replicaapi.Status) (problem, repaired string) {
	problem = s.DiskFailure()
	if s.JournalDamage != "" {
		problem += " (" + s.JournalDamage + ")"
	}
	if s.JournalRepaired != "" {
		repaired = "its journal was damaged within the last hour, and is repaired (" + s.JournalRepaired + ")"
	}
	return problem, repaired
}
