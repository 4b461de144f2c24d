package simulate

import "testing"

// These seeds of long series have shown faults of the exchange. A change of the simulation can give
// a seed another course. Disks would do that, so these seeds run without them.
func TestSeedsThatHaveShownFaults(t *testing.T) {
	for seed, fault := range map[uint64]string{
		2686:   "a Logon from before a reset took a number of the new sequence",
		5262:   "after an outage, orders were cancelled while a Logon that came in time was checked",
		6509:   "no heartbeats after a clock was set back",
		13627:  "a Logon that its client had given up began the new day's stream",
		14714:  "a change of day got no Ticks",
		15713:  "a connection took the answer to a reset in the connection before it",
		21361:  "a slowly checked second Logon ended a living session",
		31083:  "a Logon that had waited in a stream reset the numbers after a later one",
		34609:  "an OUCH order was executed again after a login for message 1",
		39770:  "a message that had waited in the socket counted as a receipt of later fills",
		66078:  "an OUCH request passed earlier ones, which a late login had made void",
		100229: "an order was executed when a changed schedule had just ended the day",
		108585: "a connection took the refusal of a Logon that its client had given up",
		112277: "a connection took the answer to a Logon that its client had given up",
	} {
		if r := Run(seed, Options{noDisks: true}); r.Violation != "" {
			t.Errorf("seed %d (%s): %s", seed, fault, r.Violation)
		}
	}
}
