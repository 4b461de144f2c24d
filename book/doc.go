// Package book is the exchange's state machine. It has the instruments, the sessions with their
// sequence numbers, and one limit order book for each instrument. The same commands in the same
// order always give the same events and the same hashes, on every replica.
//
// Market.Apply executes a committed Command, and appends the resulting Events to the caller's
// slice. The example shows a first use, and docs/reference/book has the matching rules.
//
// The caller has two duties. A new market has the rules of cluster version 1, so its first command
// should be a RaiseBehaviour. And one command does a bounded amount of work, so the caller must
// apply Tick commands while Market.Unfinished is not 0.
//
// The package starts no goroutine, reads no clock and logs nothing. From this project it imports
// only its own sub-packages, internal/fixedpoint, internal/localtime and internal/planted.
//
// # Terms
//
// docs/reference/glossary.md has the terms of the manual. The code also uses these terms:
//
//	behaviour   a cluster version, which selects the rules
//	slot        the index of an open order in the table of orders; 0 means no order
//	ladder      a list of an instrument's orders, sorted by price and time, such as its bids
//	details     an order's optional fields, such as its account
//	revision    the new instrument number after a change of the tick or lot size
//	units       the smallest amounts of an instrument's Decimals, as opposed to ticks and lots
//	sweep       a request to cancel many orders, such as a mass cancel
//	walk        a sweep of one firm's orders
//	void order  an open order that has expired or that a sweep selects, and so cannot trade
//	piece       the batch of a large job that one command does; Tick commands do the later pieces
//	backlog     an instrument's unfinished matching; an instrument with a backlog is busy
//	share       the part of a common limit that one participant or session may use
//
// # Parts of the state
//
// The types ledger, blotters, delivery and capture have their own data, rules, snapshot sections
// and hashes. They take values and return results, and do not refer to Market. Five more parts of
// the state are packages, each with its own snapshot section and hash:
//
//	internal/refdata   instruments and participants
//	internal/session   sessions, their sequence numbers, channels and drop copies
//	internal/clientid  the client order ids of the day, and the outcomes of their orders
//	internal/levels    open orders, price levels and ladders
//	internal/trades    the day's newest trades
//
// Each matching rule has one implementation, in Go. Assembly is used only for the rolling hash and
// for prefetching.
//
// # Hashes
//
// A market has three hashes:
//
//   - StreamHash is a rolling hash over every command and event. If two markets have the same
//     StreamHash at the same Index, they have had the same history.
//   - Hash covers the whole state. A market that is restored from a snapshot has the same Hash as
//     the original.
//   - BookHash leaves out sessions, ids and times. It is equal for the same orders, even if they
//     were entered through other sessions or protocols.
//
// # Files
//
// The first word of a file's name is its group. A command goes through market.go (Apply), then
// through the session file of its protocol, and then through the file for its kind.
//
// The whole market:
//
//	market.go                    Market and Apply
//	market_depth.go              queries about prices, depth and open orders
//	market_capacity.go           the sizes of all tables; market_memory.go computes their memory
//	market_bounds.go             the bounds that are part of the replicated state
//	market_limit_use.go          how near the market is to its limits
//	market_lookahead.go          prefetching for the next commands
//	rules_version.go             cluster versions, and the change to a newer version
//	rules_names.go               the name of each rule of versions 14 and 15
//	rules_names_16.go            the name of each rule of version 16
//	rules_names_17.go            the name of each rule of version 17
//	rules_names_to_13.go         the name of each rule of the earlier versions
//	old_rules_*.go               code that only journals of earlier versions reach
//
// Commands and events are stored formats, so some fields have a different meaning in each kind.
// Only the views (view_*.go) know these meanings. To store a new value, add a field at the end of
// the struct, or use a change record. Never give an existing field a second meaning.
//
//	command.go                   Command and its kinds
//	command_event.go             Event, its kinds, and the reject reasons
//	command_codes.go             the letters of Code and Feed; command_text.go has names and texts
//	command_client_id.go         client order ids
//	command_codec.go             commands and events as bytes
//	command_added_fields.go      fields that were added to that format later
//	command_record.go            change records
//	view_logon.go                views of logons and gateways; view_session.go of session messages
//	view_request.go              views of requests about orders; view_report.go of their reports
//	view_trade.go                the trades among events; the trade log and trade capture
//	view_instrument.go           views of listings, trading states and auctions
//	view_backlog.go              the busy instruments, for the leader and for operators
//	view_leader.go               views of the leader's own commands
//
// Sessions, and what each protocol needs:
//
//	session.go                   FIX logons and sequence numbers
//	session_gateway.go           one session at several gateways
//	session_ouch*.go             OUCH: UserRefNums, channels, replacements and sequence periods
//	session_rate*.go             replacements above a session's rate
//	session_web.go               REST: orders and their lists
//	session_blotter*.go          the orders and fills that REST lists, and how far back they reach
//	session_api_keys.go          API keys
//	session_credentials.go       checks of keys and passwords in the order of the log
//	session_traits.go            how the protocols differ, so that matching need not name them
//	session_dropcopy*.go         drop copies and their status requests
//	session_delivery*.go         undelivered reports, and resets of sequence numbers
//	session_reset.go             passes reports, receipts and resets to delivery and blotters
//	session_id_*.go              a session's share of client order ids; older ids on disk
//
// Orders, before and after matching:
//
//	order.go, order_open.go      an open order; queries about the open orders
//	order_lists.go               each session's lists of open orders
//	order_customers.go           the lists of an omnibus participant's customers
//	order_account.go             an order's account
//	order_describe.go            an order's optional fields; order_details*.go store them
//	order_limits.go              checks against limits; order_value_limits.go for each fill
//	order_funds.go               checks against funds; order_fees.go has the fees
//	order_buying_power.go        required buying power, and minimum values
//	order_by_funds.go            market orders for an amount of money
//	order_quota.go               a participant's share of the open orders
//	order_cancel.go              cancels and reductions; order_replace.go has replacements
//	order_request.go             requests that leave out terms of their order
//	order_status.go              status requests; order_outcome.go is for orders that have ended
//	order_mass_cancel.go         mass cancels; order_expiry.go has expiries
//	order_sweep*.go              sweeps, which cancel many orders in batches
//	order_overdue.go             expired orders that are still open; call phases after an outage
//
// Matching:
//
//	match.go                     a new order is checked, trades, and then rests or ends
//	match_conditions.go          allowed combinations of conditions; how to add a time in force
//	match_place.go               an order rests, leaves the book, or is cancelled
//	match_dry_run.go             dry runs for fill-or-kill; match_all_or_none.go uses them too
//	match_iceberg.go             icebergs
//	match_self_trade.go          self-trade prevention
//	match_stop.go                stops; match_trailing.go has trailing stops
//	match_price_band.go          price bands and collars
//	match_displayed.go           what answers may reveal of the book
//	match_void.go                void orders in the way of an incoming order
//	match_budget.go              the budget of work for one command
//	match_backlog.go             matching that continues in later commands
//	match_turn*.go               requests that wait for a busy instrument; see match_waiting.go
//	match_shares.go              how long one firm may delay those requests
//
// Trades and auctions:
//
//	trade.go                     counts, keeps and settles a trade, and fills in its events
//	trade_cancel*.go             cancels and corrections of trades, and their bounds
//	trade_fields.go              the account and other fields that an order had in a trade
//	trade_last_price.go          what a trade cancel does to prices and stops
//	trade_log.go                 the day's log of trades; trade_capture*.go serve it over FIX
//	auction_call.go              the call phase before an auction, and the indicative price
//	auction_purge.go             the cancels and expiries that an auction waits for
//	auction_uncross.go           the auction's trades
//	auction_reprint.go           how a trade cancel corrects an auction's volume on the feed
//
// The trading day:
//
//	day_listing.go               the commands that list instruments, and system events
//	day_schedule.go              when a day begins; day_calendar.go has an instrument's phases
//	day_instrument.go            the state of each instrument's day
//	day_phase.go, day_halt.go    changes of phase; halts
//	day_new.go                   the next day; day_carry_over.go keeps the good-till orders
//	day_past_requests.go         requests with client order ids of earlier days
//	day_set_time.go              an operator sets the market's time
//
// Reference data and operators:
//
//	reference.go                 the change records of reference data
//	reference_instruments.go     listings and removals; reference_revision.go changes a tick or lot
//	reference_catalog.go         queries about the instruments
//	reference_decimals.go        an instrument's decimals; reference_currencies.go its currencies
//	reference_participants.go    participants and sessions
//	reference_persons.go         a participant's name goes to a new person
//	reference_omnibus.go         a participant whose accounts are different customers
//	operator.go                  operators' actions; operator_audit_*.go keep the audit log
//	operator_freeze.go           blocked and frozen participants
//	operator_history.go          new ids and sequence numbers after a restore or a takeover
//	operator_set_aside.go        commands that the replicas could not execute
//
// Money and snapshots:
//
//	ledger.go                    participants' limits; ledger_accounts.go has the queries
//	ledger_funds.go              balances and holds; ledger_amount.go has their arithmetic
//	ledger_transfers.go          deposits, withdrawals and transfers; ledger_ids.go keeps their ids
//	ledger_fees.go               fee rates, and the fees of a fill
//	ledger_rows.go               the rows that each change of a balance produces
//	snapshot.go                  the whole state as bytes, and its hash
//	snapshot_head.go             a snapshot's first bytes; snapshot_restore.go reads a snapshot
//	snapshot_stream_hash*.go     the rolling hash
package book
