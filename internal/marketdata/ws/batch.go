package ws

// levelBatch collects the price levels that have changed since a sequence number, for the channel
// Level2Batch.
type levelBatch struct {
	wanted   bool
	sequence uint64
	touched  []levelChange
}

// maxBatchLevels is the number of collected price levels above which duplicates are removed.
const maxBatchLevels = 4096

func (b *levelBatch) add(touched []levelChange) {
	if !b.wanted {
		return
	}
	if len(b.touched)+len(touched) > maxBatchLevels {
		b.touched = distinct(b.touched)
	}
	b.touched = append(b.touched, touched...)
}

// AppendBatch appends one level2 update that covers all commands since the last call, or since the
// channel Level2Batch was enabled for the product. It appends nothing if that channel is not
// enabled, or if the product had no event in that time.
func (m *Market) AppendBatch(dst []byte, p *Product) []byte {
	b := &p.batch
	if !b.wanted || b.sequence == p.level2 {
		return dst
	}
	dst = m.appendUpdate(dst, p, &update{m.time, p.level2, b.sequence, distinct(b.touched), p.book})
	b.sequence, b.touched = p.level2, b.touched[:0]
	return dst
}
