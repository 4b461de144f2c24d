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

// printHungDisks names the replicas whose journal stores nothing.
func printHungDisks(out *report, s Survey) {
	for id, st := range s.Answers() {
		if st.DiskHung == 0 {
			continue
		}
		problem := replicaapi.HungDiskText(st.DiskHung)
		text := fmt.Sprintf("replica %d: %s. Check the disk", id, problem)
		if !st.NonVoter {
			text += ", and stop no other voter meanwhile"
		}
		out.alarm(text)
	}
}
