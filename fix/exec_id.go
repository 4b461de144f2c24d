package fix

import "exchange/book"

// HistoryTable keeps ExecIDs unique when places in the log are used again, as after the restore of
// a backup. An Acceptor uses its Directory as one, if that has the method.
type HistoryTable interface {
	// ExecIDSuffix is the end of the ExecIDs that follow from the command with the index; empty:
	// there is none. It must not block, and must give the same whenever the report is sent.
	ExecIDSuffix(index uint64) string
}

// appendExecID appends the value of ExecID (17): the command's place in the log, the session, the
// message's number in it, and the suffix of the history. Within a history a place never comes
// again, on no leader and after no reset of numbers, and one command gives a session's number once.
// A drop copy has the original's, and a status report has 0.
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
