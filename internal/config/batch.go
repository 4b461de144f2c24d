package config

// A Batch bounds the commands of one log entry. A large entry costs less for each command, but an
// order has to wait for it. So by default, only several firms together can make an entry large.
type Batch struct {
	Commands int // of all firms together
	OfFirm   int // of one firm
}

const (
	maxBatchCommands   = 256
	defaultBatchOfFirm = 64
)

// Batch returns the bounds that limits.batch_commands selects.
func (l *Limits) Batch() Batch {
	if l.BatchCommands == 0 {
		return Batch{Commands: maxBatchCommands, OfFirm: defaultBatchOfFirm}
	}
	return Batch{Commands: l.BatchCommands, OfFirm: l.BatchCommands}
}
