package replica

import "testing"

// A replica fetches missing entries from another member in answers of at most pieceBytes. An answer
// that was cut off at that size must not look like the last answer. Otherwise the replica would try
// to continue from the log while it still lacks many entries.
func TestAnAnswerThatWasCutOffIsNotTheLast(t *testing.T) {
	const releasedLimit = 70 << 20 // the longest answer that earlier releases read
	for c := (Config{LogBytes: 1 << 12}); c.LogBytes <= 1<<30; c.LogBytes *= 2 {
		if piece, near := c.pieceBytes(), c.nearBytes(); 2*near > piece || 4*near > c.LogBytes || 2*piece > releasedLimit {
			t.Errorf("with a log of %d bytes, answers have up to %d, and %d end the transfer", c.LogBytes, piece, near)
		}
	}
}

func TestEntriesOutlastAHoldOnlyForAnotherReplica(t *testing.T) {
	for _, asked := range []bool{false, true} {
		var tail entryTail
		tail.hold(7)
		if asked {
			tail.begin(9, 1000)
		}
		tail.release()
		if _, err := tail.after(9); (err == nil) != asked {
			t.Errorf("asked by another replica: %v; the entries after the hold: %v", asked, err)
		}
	}
}
