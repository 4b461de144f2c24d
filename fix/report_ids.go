package fix

import "exchange/book"

// AppendExecID appends the ExecID (17) of an event's report, without the suffix of a HistoryTable.
func AppendExecID(b []byte, ev *book.Event) []byte { return appendExecID(b, ev, &noHistories) }

var noHistories EncodeContext

// AppendClOrdID appends a client order id in the form that ClOrdID (11) has in reports. This
// includes the form in the drop copy of an OUCH order.
func AppendClOrdID(b []byte, id *book.ClientID) []byte { return appendID(b, id) }

// RefusedField returns the unsupported field for which an order was rejected, as tag=value or as
// the tag alone. It returns nil if the event is not such a reject.
func RefusedField(ev *book.Event) []byte { return refusedField(ev) }
