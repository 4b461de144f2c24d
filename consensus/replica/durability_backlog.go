package replica

// backlog measures for how long applied entries have waited for the disks. It stores no time for
// each entry. It samples the applied index at intervals instead, so its cost does not depend on how
// many entries wait.
type backlog struct {
	notes [backlogNotes]note // a ring buffer; the oldest sample is notes[first]
	first int
	count int
}

// note is one sample: the index of the last applied entry at a given time.
type note struct {
	index uint64
	at    int64
}

// backlogNotes is how many samples are kept. backlogParts sets the sampling interval: backlog.age
// takes at most one sample in each 1/backlogParts of its parameter limit. The measured age may be
// off by about that interval.
const (
	backlogNotes = 32
	backlogParts = 16
)

// age estimates how long the oldest entry that the disks still lack has waited since it was
// applied. That is the entry after the parameter index. The estimate errs on the high side, and is
// 0 if that entry is not applied yet. The parameter limit is the age that the caller compares the
// result with. It determines the sampling interval. Call age each time before entries are applied.
func (b *backlog) age(now int64, applied, index uint64, limit int64) int64 {
	if applied <= index {
		b.first, b.count = 0, 1
		b.notes[0] = note{applied, now}
		return 0
	}
	if b.count == 0 {
		b.notes[b.first], b.count = note{index, now}, 1
	}
	for b.count > 1 && b.notes[(b.first+1)%backlogNotes].index <= index {
		b.first, b.count = (b.first+1)%backlogNotes, b.count-1
	}
	if last := b.notes[(b.first+b.count-1)%backlogNotes]; b.count < backlogNotes && now-last.at >= limit/backlogParts {
		b.notes[(b.first+b.count)%backlogNotes] = note{applied, now}
		b.count++
	}
	return now - b.notes[b.first].at
}
