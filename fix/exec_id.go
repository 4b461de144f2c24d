package fix

import "exchange/book"

// AppendExecID appends the value of ExecID (17) without its suffix (see Directory.ExecIDSuffix). It
// consists of the command's index in the log, the session's number and the report's sequence
// number.
//
// The result is unique. With the same suffix, an index never repeats, even after a change of leader
// or a reset of the sequence numbers. One command never gives a session the same sequence number
// twice. A drop copy has the ExecID of its original, and a status report has the ExecID 0.
func AppendExecID(b []byte, ev *book.Event) []byte {
	if ev.Kind == book.Told {
		return append(b, '0')
	}
	session, number := ev.Source()
	b = appendUint(append(appendUint(b, ev.Index), '-'), uint64(session))
	return appendUint(append(b, '-'), number)
}

// appendExecID appends the whole value of ExecID (17).
func appendExecID(b []byte, ev *book.Event, ctx *EncodeContext) []byte {
	if ev.Kind == book.Told {
		return AppendExecID(b, ev)
	}
	return append(AppendExecID(b, ev), ctx.Directory.ExecIDSuffix(ev.Index)...)
}
