package leader

import "exchange/book"

// EndsOrdersByTime reports whether time alone can end an order in a market: by its expiry time, a
// scheduled day, a calendar's close, or the grace period of cancel on disconnect. Such a market
// must not open while its time is in doubt, because an order that has ended could trade.
func EndsOrdersByTime(m *book.Market) bool {
	schedule, _, _ := m.Schedule()
	if m.NextDue() < book.NoEnd || schedule.BeginsAt != "" || len(m.Calendars()) > 0 {
		return true
	}
	for number := 1; number <= m.NumSessions(); number++ {
		if losesOrdersIfAbsent(m.Session(uint16(number))) {
			return true
		}
	}
	return false
}

// losesOrdersIfAbsent reports whether a session has orders that end if it stays disconnected.
func losesOrdersIfAbsent(s book.Session) bool {
	return s.Flags&book.CancelOnDisconnect != 0 && s.OpenOrders+s.Waiting > 0
}
