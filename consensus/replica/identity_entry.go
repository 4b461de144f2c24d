package replica

import (
	"encoding/binary"
	"fmt"
	"time"
)

// A cluster that began without journals has agreed on no number. Its leader proposes one, and each
// replica takes it when it applies the entry. A replica that gets a state from behind the entry
// takes the number from the members' answers.

// entryIdentity is followed by the cluster's number, a u64, little endian.
const entryIdentity = 4

// proposeIdentity runs on the loop.
func (r *Replica) proposeIdentity() {
	i := &r.identity
	if !r.lead.current || r.embedded || i.number.Load() != 0 || r.numberedIn == r.lead.since || !r.mayNumber() {
		return
	}
	entry := binary.LittleEndian.AppendUint64([]byte{r.gate.own.firstByte(entryIdentity)}, i.draft)
	if _, err := r.node.Propose(entry); err == nil { // otherwise it is tried again
		r.numberedIn = r.lead.since
	}
}

// mayNumber tells whether the log has no number yet, and all members can read its entry. A founder
// has applied the whole log, and has asked the members at its start. Any other leader needs a new
// answer from each member.
func (r *Replica) mayNumber() bool {
	i := &r.identity
	i.mu.Lock()
	defer i.mu.Unlock()
	founder := !r.start.learner && r.base.Index == 0 && r.fetches.Load() == 0
	current := time.Now().Add(-time.Duration(r.now - r.lead.first))
	for _, m := range r.others() {
		if a := i.answers[m.ID]; i.earlier[m.ID] || !founder && (a.id != "" || !a.asked.After(current)) {
			return false
		}
	}
	return true
}

// applyIdentity takes the number of an entry. A journal that was restored has that of an earlier
// cluster, but then this replica has a number already.
func (r *Replica) applyIdentity(entry []byte) {
	switch {
	case entry[0]&kindMask != entryIdentity:
	case len(entry) != 1+8:
		r.Fail(fmt.Errorf("entry %d with the cluster's id has %d bytes", r.applied.Index, len(entry)))
	default:
		r.takeNumber(binary.LittleEndian.Uint64(entry[1:]))
	}
}
