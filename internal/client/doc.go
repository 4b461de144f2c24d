// Package client is the trading client for FIX and OUCH. It finds the leader among the replicas'
// addresses, and continues its session at the next leader. Orders by hand, the demo and the drills
// use it.
//
//	c := client.New(client.Options{Credentials: session, Addresses: addresses, OnReceived: show})
//	go c.Run(ctx)
//	c.Do(func(i *fix.Initiator, now int64) { i.NewOrderSingle(now, &order) })
//
// The files:
//
//	session.go    one session over one connection after the other, for both protocols
//	protocols.go  what differs between FIX and OUCH
//	connect.go    the order and the pace in which addresses are tried
//	blotter.go    a FIX client's own list of its orders, from reports alone
//	sample.go     the demo's traders; sample_auction.go what they do in auctions
//	desk/         the commands of `exchange client`
//	rest/         the client of the REST routes for orders
//	watch/        the feed for `exchange watch`, `exchange top` and the demo's tape
package client
