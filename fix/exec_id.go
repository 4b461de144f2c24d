package fix

import "exchange/book"

// HistoryTable keeps ExecIDs unique when log indexes are used a second time, as after the restore
// of a backup. An Acceptor uses its Directory as the HistoryTable if the Directory has this method.
type HistoryTable interface {
	// ExecIDSuffix returns the suffix for the ExecIDs of the reports that the command with this
	// index caused. The suffix may be empty. The method must not block, and must return the same
	// suffix each time a report is sent.
	ExecIDSuffix(index uint64) string
}

// appendExecID appends the value of ExecID (17). It consists of the command's index in the log, the
// session's number, the report's sequence number, and the suffix from the HistoryTable, if any.
//
// The result is unique. With the same suffix, an index never repeats, even after a change of leader
// or a reset of the sequence numbers. One command never gives a session the same sequence number
// twice. A drop copy has the ExecID of its original, and a status report has the ExecID 0.
func appendExecID(b []byte, ev *book.Event, ctx *EncodeContext) []byte {
	if ev.Kind == book.Told {
		return append(b, '0')
	}
	session, number := ev.Source()
	b = appendUint(append(appendUint(b, ev.Index), '-'), uint64(session))
	b = appendUint(append(b, '-'), number)
	if ctx.Histories != nil {
		if suffix := ctx.Histories.ExecIDSuffix(ev.Index); suffix != "" {
			return append(b, suffix...)
		}
	}
	return b
}
