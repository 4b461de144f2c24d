package fix

// The routing fields of a request's header, such as SenderSubID, are stored with the order
// (details.go). Each report returns them with sender and target swapped, so that the client's
// engine or a hub can pass the report to the desk that sent the request.

// routes maps each routing tag of a request (from) to the tag under which the answer returns its
// value (to). The list is sorted by to, which is the order in the answer's header.
var routes = [...]struct{ from, to int }{
	{tagTargetSubID, tagSenderSubID},
	{tagSenderSubID, tagTargetSubID},
	{tagDeliverToCompID, tagOnBehalfOfCompID},
	{tagDeliverToSubID, tagOnBehalfOfSubID},
	{tagOnBehalfOfCompID, tagDeliverToCompID},
	{tagOnBehalfOfSubID, tagDeliverToSubID},
	{tagTargetLocationID, tagSenderLocationID},
	{tagSenderLocationID, tagTargetLocationID},
	{tagDeliverToLocationID, tagOnBehalfOfLocationID},
	{tagOnBehalfOfLocationID, tagDeliverToLocationID},
}

// appendReversed finds the routing fields in fields, and appends them to extras with sender and
// target swapped. Both arguments are lists of tag=value SOH.
func appendReversed(extras, fields []byte) []byte {
	e := encoderOn(extras)
	for _, route := range routes {
		if value := extra(fields, route.from); value != nil {
			e.bytes(route.to, value)
		}
	}
	return e.buf
}
