package replica

// backlog says for how long entries have waited for the disks. It notes now and then how many were
// applied, so it costs the same however many wait.
type backlog struct {
	notes [backlogNotes]note // a ring, the oldest first
	first int
	count int
}

// note says that the entry with the index was the last one applied at that time.
type note struct {
	index uint64
	at    int64
}

// backlogNotes is the number of notes, backlogParts how many are made in the time that matters: the
// error is one part.
const (
	backlogNotes = 32
	backlogParts = 16
)

// age is for how long, at most, the oldest applied entry behind the index has waited. It is called
// before entries are applied, at least as often as entries are; limit is the time that matters.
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
