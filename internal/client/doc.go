// Package client has the trading clients of `exchange client`, the demo and the drills. Package
// connect keeps their sessions connected.
//
//	c := client.New(client.Options{Credentials: session, Addresses: addresses, OnReceived: show})
//	go c.Run(ctx)
//	c.Do(func(i *fix.Initiator, now int64) { i.NewOrderSingle(now, &order) })
//
// The files:
//
//	protocols.go  FIX and OUCH sessions, and common OUCH requests
//	blotter.go    a FIX client's own list of its orders, from reports alone
//	sample.go     the demo's traders; sample_auction.go what they do in auctions
//	desk/         the commands of `exchange client`
//	rest/         the client of the REST routes for orders
//	watch/        the feed for `exchange watch`, `exchange top` and the demo's tape
package client
