package fix

import "exchange/book"

// AppendClOrdID appends a client order id in the form that ClOrdID (11) has in reports. The numeric
// id of an OUCH order is written as in that order's drop copies.
func AppendClOrdID(b []byte, id *book.ClientID) []byte { return appendID(b, id) }

// RefusedField returns the unsupported field for which an order was rejected, as tag=value or as
// the tag alone. It returns nil if the event is not such a reject.
func RefusedField(ev *book.Event) []byte { return refusedField(ev) }
