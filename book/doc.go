// Package book is the exchange's state machine: instruments, sessions and their numbers, and one
// limit order book for each instrument. The same commands in the same order give the same events,
// the same numbers and the same hash, on every replica and for ever.
//
// It starts no goroutine, reads no clock and logs nothing. Of the project it imports only its own
// packages, internal/fixedpoint and internal/localtime. Market.Apply takes a decided Command and
// appends the Events that follow to the caller's slice. docs/book.md has the rules.
//
// # Commands and events
//
// Their layout is a stored format, so some fields carry different values in different kinds. Only
// the views know which. A new value gets an added field or a change record, never a second meaning
// of an old field.
//
//	command.go, event.go             the two structs, their kinds, and the reject reasons
//	codes.go, text.go                the letters of Code and Feed; names and texts
//	client_id.go                     client ids
//	view_logon.go, view_session.go   views of logons and gateways; of session messages
//	view_request.go, view_report.go  views of requests about orders; of their reports
//	view_trade.go                    the trades among events; the trade log and trade capture
//	view_instrument.go               views of listings, trading states and auctions
//	view_backlog.go                  the busy instruments, for the leader and for operators
//	view_leader.go                   views of the leader's own commands
//	codec.go, added_fields.go        commands and events as bytes; fields that were added later
//
// # An order's way
//
// A command passes market.go (Apply), then the file of its protocol, and then the file of its kind.
//
//	session.go, gateway.go           FIX: logons and sequence numbers; a session at several gateways
//	ouch_session.go, channels.go     OUCH: UserRefNums; their channels
//	ouch_replace.go, ouch_stream.go  OUCH: replacements; the names of sequence periods
//	web.go, order_funds.go           REST: orders and their lists; market orders by funds
//	api_keys.go, credentials.go      API keys; checks of keys and passwords in the order of the log
//	traits.go                        how the protocols differ for matching, which knows none of them
//
//	match.go, conditions.go          a new order: checks, trades, rest or end; allowed conditions
//	place.go                         an order comes to rest, leaves its ladder, or ends
//	order.go, open_orders.go         an open order; queries about the open orders
//	trade.go                         counts, keeps and settles a trade, and fills its events
//	available.go, allornone.go       dry runs for fill-or-kill; all-or-none orders
//	iceberg.go, selftrade.go         icebergs; self-trade prevention
//	stop.go, trailing.go             stops; trailing stops
//	displayed.go                     what answers may reveal of the book
//	work.go, backlog.go              the budget of a command; matching that goes on in later ones
//	turn.go, waiting.go              requests that meet a busy instrument; where they wait
//	turn_refusal.go                  waiting requests that are answered before their turn
//	work_shares.go                   how much work one firm may put in front of them
//	risk.go, funds.go                an order against limits; against funds
//	cover.go, fees.go                required cover and least values; the fees of orders and trades
//	value_limits.go                  the limits on values, for each fill
//	order_quota.go, id_quota.go      a participant's share of open orders; a session's of client ids
//	describe.go, details*.go         an order's optional fields; their table and its index
//	change.go, replace.go            cancel and reduce; replace
//	request.go                       requests that leave out terms of their order
//	status.go, outcome.go            status requests; the outcomes of orders that have ended
//	masscancel.go, expiry.go         mass cancels; expiries
//	cancel_batches.go                many orders end, in pieces
//	sweep_scope.go                   which orders those are
//	overdue.go, purge.go             overdue orders and calls, and outages; what an auction waits for
//	trade_cancel.go                  cancels and corrections of trades
//	trade_cancel_bounds.go           the cover, least value and limits that hold for them
//	last_price.go, reprint.go        what those do to prices and stops; to an auction's print
//	dropcopy.go, dropcopy_status.go  drop copies; their status requests
//	takeover.go                      new ids and sequence numbers after the loss of a site
//	reset.go                         passes reports, receipts and resets to delivery and blotters
//	trade_log.go, trade_capture.go   the day's log of trades; the commands of trade capture
//
// # The day and the reference data
//
//	listing.go, halt.go              the first listings and the points of a day; halts
//	newday.go, carry_over.go         the next day; the orders that live on
//	schedule.go, calendar.go         when a day begins; when the phases of an instrument do
//	set_time.go                      an operator sets the market's time
//	venue.go, phase.go               the state of each instrument's day; changes of phase
//	call.go, uncross.go, corridor.go calls; their auctions; price corridors and collars
//	record.go, reference.go          change records; those of reference data
//	instruments.go, revision.go      listings and removals; a new tick or lot
//	catalog.go                       queries about the instruments
//	decimals.go, currencies.go       the decimals of an instrument; its currencies
//	participants.go                  participants and sessions
//	persons.go                       a participant's name goes to a new person
//	operate.go, actions.go           operators' actions; their audit log
//	actions_routine.go               the audit log's own lists for transfers and sign-ups
//	set_aside.go                     commands that the replicas could not execute
//
// # Parts of the state
//
// Four parts have their own data, rules, snapshot sections and hashes. They take values and return
// results, and do not know Market.
//
//	ledger    ledger.go (limits), ledger_funds.go, ledger_transfers.go, amount.go,
//	          ledger_ids.go, ledger_fees.go, ledger_rows.go; accounts.go reads it
//	blotters  blotter.go: the orders and fills of web sessions; horizon.go: how far back they reach;
//	          blotter_watch.go: for whoever keeps them longer
//	delivery  delivery.go, delivery_queue.go (undelivered reports), delivery_period.go (resets)
//	capture   capture.go: the requests of trade capture
//
// Five parts keep their data in packages of their own, each with its section and its hash.
//
//	internal/refdata   instruments and participants
//	internal/session   sessions, their sequence numbers, channels and drop copies
//	internal/clientid  the client ids of the day, and the outcomes of their orders
//	internal/levels    open orders, price levels and ladders
//	internal/trades    the day's newest trades
//
// # The whole market
//
//	depth.go                         the books as others read them
//	rules_version.go                 the version of the rules
//	capacity.go, memory.go           the sizes of all tables; their memory
//	capacity_replicated.go           the bounds that are part of the state
//	id_seal.go, id_seal_table.go     older client ids leave the memory
//	id_recall.go                     such an id comes back for one request
//	snapshot.go, restore.go          the whole state as bytes, and its hash; the reverse
//	snapshot_head.go                 the first bytes of a snapshot
//	stream_hash.go                   the rolling hash; stream_hash_aes.go or stream_hash_other.go
//	lookahead.go                     prefetching for the next commands
//	event_parts.go                   old commands with millions of events
//
// All matching rules are in Go, once. Assembly only computes the rolling hash and prefetches.
//
// # Hashes
//
// StreamHash rolls over every command and event: equal at an equal Index means equal history. Hash
// is over the whole state, which a restored market shares with the one it was taken from. BookHash
// leaves out sessions, ids and times: equal for the same orders entered another way.
package book
