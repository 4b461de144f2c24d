// Package week plays seven trading days on a cluster of real processes, and checks that everybody
// has the same trades in the end: the clients, the drop copies, the feed, REST and the export.
//
// The days change by the cluster's own schedule. The drill only sets the clocks of replicas and
// clients forward, to a few seconds before midnight. It waits for facts, such as an answer or the
// feed's next session, and judges only facts. So a slow machine takes longer, and has the same
// result.
//
//	week.go         Run: start, play, collect, judge
//	installation.go the files of `config init`, TLS, and the creation of the market
//	days.go         what happens on each day, and in each night
//	market.go       the venue's configuration, and the clients' roles
//	trader.go       the orders of a client
//	fix_client.go   a FIX client over any engine: own_engine.go, or stock_engine.go for QuickFIX
//	unread.go       a slow reader, and a Logout with a fill in flight
//	ouch_client.go  an OUCH client
//	feed.go         a subscriber at each replica, over all sessions
//	money.go        funds, fees, trade cancels and the restore; judge_money.go checks the ledger
//	credit.go       a firm on credit, its debts and its payments
//	statements.go   the paged ledger, also after its files were damaged or deleted
//	collect.go      what REST and `exchange trades` say
//	facts.go        all that was seen, as plain data
//	judge.go        the checks, trade by trade; judge_orders.go order by order
//	report.go       the result, as JSON and as text
//
// In place of the fixed plan of days.go, a seed can draw the plan. The views are then compared on
// each day, and further rules apply:
//
//	plan.go           the table of actions, and how a seed draws a venue and a plan from it
//	life.go           plays a drawn plan, and keeps its findings
//	maker.go          market makers
//	reused_ids.go     their requests with the ClOrdIDs of yesterday
//	judge_answers.go  every request is answered, and every cancel works
//	customer.go       a REST customer who pages and polls
//	omnibus.go        her accounts as an omnibus participant
//	operator.go       the operator's requests, and the audit log
//	http.go           HTTP requests that are repeated at the next replica
//	logins.go         logins that are given and revoked, and secrets in the logs
//	hosts.go          what happens to the replicas' processes and disks
//	evening.go        the comparison of all views
//	readers.go        GLIMPSE, the books of REST, and WebSocket
//	bridge.go         the stream in NATS
package week
