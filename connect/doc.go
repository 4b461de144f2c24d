// Package connect logs a Go program on to the exchange over FIX or OUCH, and keeps it logged on. If
// a replica fails, the session continues at another replica. It sends the lost requests again and
// asks for the missed reports, so each order is entered once.
//
//	session, err := connect.FIX(ctx, connect.Options{
//		Addresses: addresses, Credentials: credentials, OnReceived: show,
//	})
//	if err != nil {
//		return err
//	}
//	defer session.Close()
//	session.Do(func(i *fix.Initiator, now int64) { i.NewOrderSingle(now, &order) })
//
// The packages fix and ouch have the messages and the session rules. This package adds the
// connections and the clock. A request that is unanswered when the exchange resets the sequence
// numbers is not sent again (see fix.Initiator and ouch.Initiator).
package connect
